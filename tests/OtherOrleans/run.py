#!/usr/bin/env python3
"""Runs the tests with another version of Orleans, as an application does that has our packages and its own choice of Orleans.

Our assemblies stay as they were built. In a copy of each test program, those of Orleans are replaced.
"""
import argparse
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
DOWNLOAD = """<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup>
  <ItemGroup><PackageDownload Include="{package}" Version="[{version}]" /></ItemGroup>
</Project>
"""


def fetch(package, version, cache, scratch):
    """The folder of a package's assemblies; None if the package sources lack that version."""
    folder = cache / package.lower() / version.lower()
    if not folder.exists():
        project = scratch / "download.csproj"
        project.write_text(DOWNLOAD.format(package=package, version=version))
        subprocess.run(["dotnet", "restore", project], capture_output=True, check=False)
    # A package that only brings others has no assemblies.
    candidates = [folder / "lib" / name for name in ("net11.0", "net10.0", "net8.0", "netstandard2.1")] + [folder]
    return next((candidate for candidate in candidates if candidate.exists()), None)


def replace_orleans(program, name, version, cache, scratch, lacking):
    libraries = json.loads((program / f"{name}.deps.json").read_text())["libraries"]
    packages = [library.split("/")[0] for library in libraries if library.startswith("Microsoft.Orleans.")]
    for package in packages:
        assemblies = None if package in lacking else fetch(package, version, cache, scratch)
        if assemblies is None:
            lacking.add(package)
            continue
        for assembly in assemblies.glob("*.dll"):
            shutil.copyfile(assembly, program / assembly.name)


def main():
    parser = argparse.ArgumentParser(description=__doc__, epilog="Arguments after -- go to each test program.")
    parser.add_argument("version", help="of the Microsoft.Orleans packages, such as 10.4.1")
    parser.add_argument("--tests", default="Tests,SiteTests,ScenarioTests", help="the test projects (default: %(default)s)")
    parser.add_argument("--no-build", action="store_true", help="take the programs as they were built last")
    own = sys.argv[1:sys.argv.index("--")] if "--" in sys.argv else sys.argv[1:]
    options = parser.parse_args(own)
    if not re.fullmatch(r"\d+\.\d+\.\d+(-[\w.]+)?", options.version):
        parser.error(f"'{options.version}' is not a version, such as 10.4.1")
    listed = subprocess.run(["dotnet", "nuget", "locals", "global-packages", "--list"], capture_output=True, text=True, check=True)
    cache = pathlib.Path(listed.stdout.split(":", 1)[1].strip())
    lacking = set()
    failed = []
    with tempfile.TemporaryDirectory() as scratch:
        if fetch("Microsoft.Orleans.Runtime", options.version, cache, pathlib.Path(scratch)) is None:
            sys.exit(f"the package sources have no Orleans {options.version}.")
        for name in [f"ActiveActive.{project}" for project in options.tests.split(",")]:
            if not options.no_build:
                subprocess.run(["dotnet", "build", "-c", "Release", "-v", "quiet", ROOT / "tests" / name], check=True)
            # At the depth of the original, and under its name: tests find the checkout and the other programs from there.
            program = ROOT / "artifacts/bin" / f"{name}.OtherOrleans" / "release"
            shutil.rmtree(program.parent, ignore_errors=True)
            shutil.copytree(ROOT / "artifacts/bin" / name / "release", program)
            replace_orleans(program, name, options.version, cache, pathlib.Path(scratch), lacking)
            print(f"=== {name} on Orleans {options.version}", flush=True)
            if subprocess.run(["dotnet", program / f"{name}.dll", *sys.argv[len(own) + 2:]], check=False).returncode != 0:
                failed.append(name)
            shutil.rmtree(program.parent)
    if lacking:
        print(f"not tested, since the package sources lack their {options.version}: {', '.join(sorted(lacking))}")
    print(f"Orleans {options.version}: {'failed in ' + ', '.join(failed) if failed else 'passed'}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
