"""Images of the project's programs from what 'dotnet publish' wrote and files of this machine, because base images cannot always be had."""
import hashlib
import io
import json
import os
import shutil
import subprocess
import tarfile

# What .NET and its TLS need of a machine, and 'sleep' and 'sh'.
PACKAGES = ["libc6", "libgcc-s1", "libstdc++6", "libssl3", "zlib1g", "coreutils", "dash"]
PATH = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
# The first as in the Dockerfile, the others as in a local world.
MANY_ON_ONE_MACHINE = ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0", "DOTNET_TieredPGO=0", "DOTNET_TC_CallCountThreshold=200",
                       "DOTNET_EnableWriteXorExecute=0", "DOTNET_gcServer=0"]


def write_images(archive: str, programs: dict[str, tuple[str, str]], versions: list[str]) -> None:
    """Writes images as 'docker save' does. programs: for each image, the published folder and its program. All versions are the same, but for their names."""
    with tarfile.open(archive, "w") as whole:
        base = add_layer(whole, add_machine)
        images = [add_image(whole, ["pause:1"], [base], {"Entrypoint": ["sleep", "infinity"], "Env": [PATH]})]
        for image, (folder, program) in programs.items():
            own = add_layer(whole, lambda layer, folder=folder: layer.add(folder, "app"))
            images.append(add_image(whole, [f"{image}:{version}" for version in versions], [base, own], {
                "Entrypoint": ["/usr/share/dotnet/dotnet", f"{program}.dll"], "WorkingDir": "/app", "User": "1654",
                "Env": [PATH, "DOTNET_RUNNING_IN_CONTAINER=true", "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=true", *MANY_ON_ONE_MACHINE]}))
        add_file(whole, "manifest.json", json.dumps(images).encode())


def add_machine(layer: tarfile.TarFile) -> None:
    files = subprocess.run(["dpkg-query", "-L", *PACKAGES], check=True, stdout=subprocess.PIPE, text=True).stdout.split("\n")
    for path in sorted({path for path in files if path.startswith(("/lib", "/usr/lib", "/bin/sleep", "/bin/dash", "/bin/sh"))}):
        layer.add(path, recursive=False)
    dotnet = os.path.dirname(os.path.realpath(shutil.which("dotnet")))
    for part in ("dotnet", "host", "shared"):
        layer.add(f"{dotnet}/{part}", f"usr/share/dotnet/{part}")


def add_layer(whole: tarfile.TarFile, fill) -> str:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as layer:
        fill(layer)
    data = buffer.getvalue()
    name = hashlib.sha256(data).hexdigest()
    add_file(whole, f"{name}.tar", data)
    return name


def add_image(whole: tarfile.TarFile, names: list[str], layers: list[str], config: dict) -> dict:
    text = json.dumps({"architecture": "amd64", "os": "linux", "config": config,
                       "rootfs": {"type": "layers", "diff_ids": [f"sha256:{layer}" for layer in layers]}}).encode()
    file = f"{hashlib.sha256(text).hexdigest()}.json"
    add_file(whole, file, text)
    return {"Config": file, "RepoTags": names, "Layers": [f"{layer}.tar" for layer in layers]}


def add_file(whole: tarfile.TarFile, name: str, data: bytes) -> None:
    entry = tarfile.TarInfo(name)
    entry.size = len(data)
    whole.addfile(entry, io.BytesIO(data))
