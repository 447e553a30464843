#!/usr/bin/env python3
"""Moves in as docs/start/getting-started.md tells its reader to, outside the checkout, and runs every command of the page as it is printed there. The pages on tests and Aspire follow.

  run.py [--packed FOLDER] [tool|packages|sources|lean]...   as root; all when not said

'tool' starts the shop with the installed tool. 'packages' takes the project from a folder of packages, 'sources' from a git submodule.
'lean' publishes silos without the bundle, as docs/reference/packages.md says, prints their sizes and runs them.
The packages are what 'dotnet pack -c Release' makes of a clean clone of HEAD, or what it has made in FOLDER. Nothing else will do: with
'--no-build', other files are packed. The commands run in a network of their own, so that the ports on the page are free.
Exit code 0: everything was built, and every call answered what the page says.
"""
import argparse
import json
import os
import re
import signal
import subprocess
import tempfile
import time
import zipfile
from pathlib import Path

import lean

PROJECT = Path(__file__).resolve().parents[2]
REFERENCE = re.compile(r"dotnet add reference \.\./ActiveActive\.Orleans/src/(\S+)/\S+\.csproj")
LAUNCHER = "dotnet run -c Release --project ../ActiveActive.Orleans/src/LocalWorld --"
PATIENCE = 600
NOBODY_LISTENS = 7  # curl's exit code
QUIET = {"DOTNET_NOLOGO": "1", "ASPIRE_VERSION_CHECK_DISABLED": "true", "ASPIRE_DASHBOARD_TELEMETRY_OPTOUT": "true", "ASPIRE_CLI_TELEMETRY_OPTOUT": "1"}
began = time.monotonic()


def say(text: str) -> None:
    print(f"{time.monotonic() - began:6.1f} {text}", flush=True)


def blocks(page: str) -> list[tuple[str, str, str]]:
    """The page's blocks of code: language, the text before it, and the code."""
    text = (PROJECT / "docs" / page).read_text().split("### The two kinds of state")[0]
    return [(found[2], found[1], found[3]) for found in re.finditer(r"((?:(?!```).)*?)```(\w*)\n(.*?)```", text, re.S)]


class Network:
    """A loopback of its own."""

    def __init__(self) -> None:
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "ip link set lo up && echo up && exec sleep infinity"], stdout=subprocess.PIPE, text=True)
        assert self.holder.stdout and self.holder.stdout.readline() == "up\n", "no network of its own: run it as root"

    def inside(self, command: str) -> list[str]:
        return ["nsenter", "--target", str(self.holder.pid), "--net", "bash", "-c", command]

    def close(self) -> None:
        self.holder.kill()
        self.holder.wait()


class Reader:
    """Somebody at a terminal, in a folder of his own."""

    def __init__(self, folder: Path, network: Network):
        self.folder, self.network, self.environment = folder, network, os.environ | QUIET
        self.running: subprocess.Popen[str] | None = None

    def run(self, command: str, cwd: Path | None = None) -> str:
        done = subprocess.run(command, shell=True, cwd=cwd or self.folder, env=self.environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if done.returncode:
            raise RuntimeError(f"'{command}' ended with {done.returncode}:\n{done.stdout[-4000:]}")
        return done.stdout

    def leave_running(self, command: str) -> None:
        if command.startswith("dotnet run"):
            # Its own network has no registry.
            self.run("dotnet restore" + "".join(re.findall(r" --project( \S+)", command)))
        self.log = self.folder / "running.log"
        with open(self.log, "w") as log:
            self.running = subprocess.Popen(
                self.network.inside(f"exec {command}"), cwd=self.folder, env=self.environment, stdout=log, stderr=log, stdin=subprocess.DEVNULL, start_new_session=True)
        if "--port" in command:
            self.wait_for("the world to be ready", lambda: "Ctrl-C stops everything" in self.log.read_text())

    def wait_for(self, what: str, check) -> None:
        """While what was left running lives."""
        def holds() -> bool:
            assert self.running and self.running.poll() is None, f"it ended, waiting for {what}:\n{self.log.read_text()[-4000:]}"
            return check()
        until(what, holds)

    def stop(self) -> int:
        """Ctrl-C. Returns the exit code."""
        running, self.running = self.running, None
        if running and running.poll() is None:
            os.killpg(running.pid, signal.SIGINT)
        return running.wait(PATIENCE) if running else 0

    def curl(self, command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            self.network.inside(f"{command} --silent --show-error --fail-with-body"),
            text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def call(self, line: str) -> str:
        """One curl line, whose comment says what is answered. It waits until somebody listens, and takes the first answer."""
        command, _, said = line.partition("#")
        command, expected = command.strip(), (re.match(r" (\d+)", said) or [""])[0].strip()
        tries = []
        self.wait_for(f"somebody to answer {command}", lambda: tries.append(self.curl(command)) or tries[-1].returncode != NOBODY_LISTENS)
        told = tries[-1].stdout
        if tries[-1].returncode:
            raise RuntimeError(f"{command}: {told}\n{self.log.read_text()[-4000:]}")
        if expected and told != expected:
            raise AssertionError(f"{command} answered {told}, and the page says {expected}")
        say(f"  {command} -> {told}")
        return told


def using(text: str) -> str:
    """The lines that the page asks for above its code."""
    return "".join(f"{line}\n" for line in re.findall(r"`(using [\w.]+;)`", text))


def follow(reader: Reader, translate) -> None:
    """The tutorial, from top to bottom."""
    for language, before, code in blocks("start/getting-started.md"):
        if language == "csharp":
            file = re.findall(r"`(\w+\.cs)`", before)[-1]
            (reader.folder / file).write_text(using(before.split("**")[-1]) + "\n" + code if file != "Program.cs" else code)
            continue
        if language == "json":
            (reader.folder / re.findall(r"`(\w+\.json)`", before)[-1]).write_text(code)
            continue
        for line in map(translate, filter(None, code.splitlines())):
            if line.startswith("mkdir"):
                name = line.split()[1]
                reader.run(f"mkdir {name}")
                reader.folder /= name
            elif line.startswith("curl"):
                reader.call(line)
            elif " --urls " in line or "--silo-program" in line:
                reader.stop()
                say(f"  {line}")
                reader.leave_running(line)
            else:
                say(f"  {line}")
                reader.run(line)
    reader.stop()


def try_tests(reader: Reader, translate) -> None:
    """docs/build/testing.md in a new project of tests."""
    tests = reader.folder.parent / "Ballots.Tests"
    reader.run("dotnet new xunit -o Ballots.Tests && rm Ballots.Tests/UnitTest1.cs && dotnet add Ballots.Tests reference Ballots", reader.folder.parent)
    reader.folder = tests
    _, before, reference = blocks("build/testing.md")[0]
    reader.run(translate(reference.strip()))
    _, before, code = blocks("build/testing.md")[1]
    (tests / "BallotTests.cs").write_text(using(before) + "\n" + code)
    told = reader.run("dotnet test -c Release")
    if not re.search(r"Passed!.*Passed: +2", told):
        raise AssertionError(told[-4000:])
    say("  the page's two tests passed")


def try_template(reader: Reader) -> None:
    """The page's application as its template makes it, under a name with everything in it that names have."""
    folder, name = reader.folder.parent, "My Shop.Web-2"
    for command in re.findall(r"`(dotnet new (?:install|activeactive) [^`]+)`", (PROJECT / "docs/start/getting-started.md").read_text()):
        # The machine's own templates stay as they are.
        say(f"  {command}")
        reader.run(f"{command.replace('Shop', repr(name))} --debug:custom-hive {folder}/templates", folder)
    reader.folder = folder / name
    # So does its note of where a version of a tool is.
    (folder / "home/.nuget").mkdir(parents=True)
    (folder / "home/.nuget/NuGet").symlink_to(Path.home() / ".nuget/NuGet")
    reader.run(f"DOTNET_CLI_HOME={folder}/home dotnet tool restore && dotnet build tests")
    assert json.loads((reader.folder / "bin/Debug/net11.0/appsettings.json").read_text())["Sharing"] == {"Default": "Strong"}
    _, _, in_one_site = blocks(f"{reader.folder}/README.md")[0]
    for line in in_one_site.splitlines():
        if line.startswith("curl"):
            reader.call(line)
        else:
            reader.leave_running(line)
    reader.stop()


def world_of(folder: Path) -> dict[int, dict[str, str]]:
    """The processes that belong to a world below a folder, by pid, with their environment."""
    found = {}
    for process in Path("/proc").glob("[0-9]*"):
        try:
            settings = (process / "environ").read_text(errors="replace")
            if "ACTIVEACTIVE_WORLD_RUN=" in settings and str(folder) in settings + (process / "cmdline").read_text(errors="replace"):
                found[int(process.name)] = dict(line.split("=", 1) for line in settings.split("\0") if "=" in line)
        except OSError:
            pass  # it has ended meanwhile
    return found


def until(what: str, check) -> None:
    asked = time.monotonic()
    while not check():
        if time.monotonic() - asked > PATIENCE:
            raise RuntimeError(f"waited in vain for {what}")
        time.sleep(0.2)


def try_app_host(reader: Reader, translate) -> None:
    """docs/reference/aspire.md in a new app host, which is killed in the end."""
    reader.folder = place = reader.folder.parent
    *files, (_, _, start) = blocks("reference/aspire.md")[:4]
    for _, before, code in files:
        file = place / re.findall(r"`(AppHost/[\w./]+)`", before)[-1]
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(translate(code))
    # 'dotnet run' hands an app host to Aspire's command line, which it could not fetch in its own network.
    version = re.findall(r"Aspire.AppHost.Sdk/([\d.]+)", files[0][2])[0]
    reader.run(f"dotnet tool install Aspire.Cli --version {version} --tool-path aspire")
    reader.environment["PATH"] = f"{place}/aspire:{reader.environment['PATH']}"
    # That also makes and trusts a certificate, which must not be in the home of whoever runs this.
    reader.environment["HOME"] = str(place)
    say(f"  {start.strip()}")
    reader.leave_running(start.strip())
    silos: dict[str, dict[str, str]] = {}

    def started() -> bool:
        assert reader.running and reader.running.poll() is None, reader.log.read_text()[-4000:]
        silos.update({settings["Silo__Name"]: settings for settings in world_of(place).values() if "Silo__Name" in settings})
        return len(silos) == 2
    until("a silo in each site", started)
    pages = {name: re.findall(r"http://[^;]+", settings["ASPNETCORE_URLS"])[0] for name, settings in silos.items()}
    for silo in (settings["Silo__OperationsUrl"] for settings in silos.values()):
        reader.wait_for(f"{silo} to be ready", lambda: reader.curl(f"curl {silo}/readyz").returncode == 0)
    reader.call(f"curl -X POST {pages['a-1']}/votes/tea/ann # 1")

    def both_count() -> bool:
        done = subprocess.run(reader.network.inside(f"curl -s -X POST {pages['b-1']}/votes/tea/bob"), text=True, stdout=subprocess.PIPE)
        return done.stdout == "2"
    until("the vote of site a to count in site b", both_count)
    os.killpg(reader.running.pid, signal.SIGKILL)
    reader.running.wait(PATIENCE)
    reader.running = None
    until("every process to end with the app host", lambda: not world_of(place))
    say("  a vote in each site counted in both, and nothing was left when the app host was killed")


def pack(folder: Path) -> Path:
    """Returns the folder of the packages."""
    subprocess.run(["git", "clone", "-q", PROJECT, folder], check=True)
    subprocess.run(["dotnet", "pack", "-c", "Release", "-v", "quiet"], cwd=folder, check=True, stdin=subprocess.DEVNULL)
    return folder / "artifacts/package/release"


def install(reader: Reader, feed: Path) -> None:
    """Makes the packages known below the reader's folder, and installs the tool there."""
    folder, made = reader.folder, sorted(feed.glob("*.nupkg"))
    say(f"{len(made)} packages, {sum(file.stat().st_size for file in made) >> 20} MiB")
    # The machine's packages save downloads, but not an earlier build of ours. What is installed here must not stay behind among them.
    (folder / "known").mkdir()
    for package in Path(os.environ.get("NUGET_PACKAGES", Path.home() / ".nuget/packages")).iterdir():
        if not package.name.startswith("activeactive"):
            (folder / "known" / package.name).symlink_to(package)
    (folder / "nuget.config").write_text(
        '<configuration><packageSources />'
        f'<fallbackPackageFolders><add key="known" value="{folder}/known" /></fallbackPackageFolders></configuration>')
    reader.environment["NUGET_PACKAGES"] = str(folder / "installed")
    # As the page says, but the machine's own sources and tools stay as they are.
    source, tool = re.findall(r"^dotnet (?:nuget add source|tool install) .*", (PROJECT / "docs/start/getting-started.md").read_text(), re.M)
    reader.run(source.replace("$PWD/artifacts/package/release", str(feed)) + f" --configfile {folder}/nuget.config")
    reader.run(tool.replace("--global", f"--tool-path {folder}/tools"))


def check_folders(package: Path) -> None:
    """Programs need different versions of a library. In a shared folder the files' dates decide, so it may start by luck."""
    # Client and Operator are libraries of the tool too. Only what is published as a program has a list of its dependencies.
    programs = [file for file in zipfile.ZipFile(package).namelist() if file.endswith(".deps.json")]
    assert len(programs) == len({os.path.dirname(file) for file in programs}), f"programs share a folder in {package.name}: {programs}"


def check_systems(package: Path) -> None:
    """An assembly that was compiled ahead for Linux has its own machine number, and other systems refuse to load it."""
    linux_x64 = 0x8664 ^ 0x7B79
    with zipfile.ZipFile(package) as archive:
        heads = {name: archive.open(name).read(512) for name in archive.namelist() if name.endswith(".dll")}
    machines = {name: head[int.from_bytes(head[60:64], "little") + 4:][:2] for name, head in heads.items()}
    bound = [name for name, machine in machines.items() if int.from_bytes(machine, "little") == linux_x64]
    assert not bound, f"{package.name} has assemblies that load on Linux only: {bound}"


def with_tool(reader: Reader, feed: Path) -> None:
    """The shop with nothing but the tool: both kinds of state are written in one site and read in the other."""
    install(reader, feed)
    reader.leave_running(f"{reader.folder}/tools/activeactive --silos 1 --port 21000")
    a, b = (gateway["endpoint"] for gateway in json.loads((reader.folder / ".world/world.json").read_text())["gateways"])
    put = "curl -X PUT -H 'Content-Type: application/json' -H 'Prefer-Site: a'"
    reader.call(f"""{put} -H 'Idempotency-Key: tea' {a}/shop/products/tea -d '{{"name": "Green tea", "priceCents": 450}}'""")
    reader.call(f"""{put} -H 'Idempotency-Key: stock' {a}/shop/stock/tea -d '{{"onHand": 10}}'""")
    assert json.loads(reader.call(f"curl {b}/shop/stock/tea"))["onHand"] == 10

    def arrived() -> bool:
        told = reader.curl(f"curl --include -H 'Prefer-Site: b' {b}/shop/products/tea").stdout
        return "Green tea" in told and "\nSite: b\n" in told
    reader.wait_for("site b to have the product of site a", arrived)
    reader.run(f"{reader.folder}/tools/activeactive client outbox --help")
    ended = re.findall(r".* is down .*", reader.log.read_text())
    assert not ended, f"programs ended by themselves: {ended}"
    assert reader.stop() == 0, reader.log.read_text()[-4000:]
    until("every process to end with the tool", lambda: not world_of(reader.folder))
    for package in feed.glob("*.nupkg"):
        check_folders(package)
        check_systems(package)
    say("  site b had what site a was told, and nothing was left after Ctrl-C")


def with_packages(reader: Reader, feed: Path) -> None:
    folder = reader.folder
    install(reader, feed)

    def translate(line: str) -> str:
        return REFERENCE.sub(r"dotnet add package \1 --prerelease", line).replace(LAUNCHER, f"{folder}/tools/activeactive")
    follow(reader, translate)
    try_tests(reader, translate)
    try_template(reader)
    package = '<PackageReference Include="ActiveActive.Aspire" Version="*-*" />'
    try_app_host(reader, lambda code: re.sub(r'<ProjectReference Include="[^"]*/ActiveActive.Aspire.csproj"[^>]*/>', package, code))


def with_lean_packages(reader: Reader, feed: Path) -> None:
    install(reader, feed)
    lean.check(reader, PROJECT, say)


def with_sources(reader: Reader, _: Path) -> None:
    folder = reader.folder
    reader.run(f"git init -q . && git -c protocol.file.allow=always submodule add -q file://{PROJECT} ActiveActive.Orleans")
    follow(reader, lambda line: line)


def main() -> None:
    # A shell has what it starts in the background ignore Ctrl-C, and the programs that are ended by it here would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    ways = {"tool": with_tool, "packages": with_packages, "sources": with_sources, "lean": with_lean_packages}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--packed", type=Path, metavar="FOLDER")
    parser.add_argument("ways", nargs="*")
    asked = parser.parse_args()
    if unknown := set(asked.ways) - set(ways):
        parser.error(f"there is no way {', '.join(unknown)}")
    with tempfile.TemporaryDirectory(prefix="moves-in-") as temporary:
        feed = asked.packed or (Path() if asked.ways == ["sources"] else pack(Path(temporary) / "clone"))
        for name in asked.ways or ways:
            say(f"as its page says, with {name}")
            (folder := Path(temporary) / name).mkdir()
            reader = Reader(folder, Network())
            try:
                ways[name](reader, feed.resolve())
            finally:
                reader.stop()
                reader.network.close()
    say("everything was as the page says")


if __name__ == "__main__":
    main()
