"""Makes what stands in for the images that the deployment takes from registries (images/Dockerfile): no registry is asked, and the machine's own programs run."""
import glob
import json
import os
import shutil
import subprocess
import tarfile
from typing import IO

from engine import Engine

HERE = os.path.dirname(os.path.abspath(__file__))
PROJECT = os.path.dirname(os.path.dirname(HERE))
DOTNET = os.path.dirname(os.path.realpath("/usr/bin/dotnet"))

PACKAGES = """bash ca-certificates coreutils curl dash diffutils findutils grep hostname iproute2 kcat libicu72 libssl3 libstdc++6 openssl python3-minimal sed socat tini util-linux wget zlib1g
    etcd-client etcd-server pdns-backend-remote pdns-server postgresql prometheus prometheus-alertmanager redis-server""".split()
# What installing them made, and the links that let old paths lead into /usr.
MADE = ["/bin", "/lib", "/lib64", "/sbin", "/etc/alternatives", "/etc/group", "/etc/ld.so.cache", "/etc/passwd", "/etc/ssl", "/usr/bin/dotnet", "/usr/lib/ssl", DOTNET]
UNREAD = ("/usr/share/doc", "/usr/share/javascript", "/usr/share/locale", "/usr/share/man")


def write_machine(archive: IO[bytes]) -> None:
    """The files of these packages and of all that they need, as a root file system."""
    kinds = [f"--no-{kind}" for kind in ("breaks", "conflicts", "enhances", "recommends", "replaces", "suggests")]
    needed = read("apt-cache", "depends", "--recurse", "--installed", *kinds, *PACKAGES)
    names = set(needed.splitlines()) & set(read("dpkg-query", "--show", "--showformat", "${Package}\\n").splitlines())
    listed = read("dpkg-query", "--listfiles", *names).splitlines()
    # Packages say /bin/sh where the file is /usr/bin/sh.
    files = {os.path.join(os.path.realpath(os.path.dirname(path)), os.path.basename(path)) for path in listed if path.startswith("/") and not path.startswith(UNREAD)}
    with tarfile.open(fileobj=archive, mode="w|") as root:
        for path in sorted(files - {"/", "/."} | {"/usr/local/bin"}):
            if not path.startswith(tuple(MADE)):
                root.add(path, recursive=False)
        for path in MADE:
            root.add(path)


def copy_packages(folder: str) -> None:
    """The NuGet packages that this machine's build took, as a feed."""
    cache = read("dotnet", "nuget", "locals", "global-packages", "--list").partition(":")[2].strip()
    for package in glob.glob(f"{cache}/*/*/*.nupkg"):
        os.link(package, f"{folder}/{os.path.basename(package)}")


def read(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def make(engine: Engine, context: str, names: list[str]) -> None:
    """Gives the engine an image for each of these names, as compose files have them. One that has them already keeps them."""
    if engine.run("docker", "images", "--quiet", "machine"):
        return
    with subprocess.Popen(["docker", "import", "-", "machine"], env=engine.environment, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as importing:
        write_machine(importing.stdin)
    shutil.copytree(f"{HERE}/images", context)
    shutil.copytree(f"{PROJECT}/artifacts/bin/LocalBroker/release", f"{context}/broker")
    shutil.copy(shutil.which("docker"), f"{context}/docker")
    os.mkdir(f"{context}/packages")
    copy_packages(f"{context}/packages")
    stages = {name.rpartition("/")[2].partition(":")[0]: name for name in names}
    with open(f"{context}/compose.json", "w") as file:
        json.dump({"services": {stage: {"image": name, "build": {"context": ".", "target": stage}} for stage, name in stages.items()}}, file)
    engine.run("docker", "compose", "--file", f"{context}/compose.json", "build")
