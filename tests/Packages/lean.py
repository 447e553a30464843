"""The way 'lean' of run.py: applications on the packages that they choose."""
import json
import re
import shutil
import subprocess
from pathlib import Path

MOST_MEGABYTES = 40
CORE, POSTGRES = "ActiveActive.Orleans.Core", "ActiveActive.PostgreSql"
NOT_CHOSEN = ["ActiveActive.Drills", "ActiveActive.Gateway", "Orleans.Dashboard", "Orleans.Persistence.Redis", "Azure.Storage.Blobs"]


def program(line: str) -> str:
    return f"var builder = WebApplication.CreateBuilder(args);\n{line}\nawait builder.Build().StartAsync();\n"


def megabytes(application: Path) -> float:
    return sum(file.stat().st_size for file in application.parent.rglob("*") if file.is_file()) / 1e6


def refuses(reader, command: str, *packages: str) -> None:
    done = subprocess.run(
        reader.network.inside(command), cwd=reader.folder, env=reader.environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    told = " ".join(done.stdout.split())
    assert done.returncode and all(f"add the package {package}" in told for package in packages), f"{command}: {told}"


def start(reader, application: Path, settings: list[str]) -> dict:
    """Both kinds of state work across the sites. Returns the world, which is left running."""
    shutil.rmtree(reader.folder / ".world", ignore_errors=True)
    reader.leave_running(f"{reader.folder}/tools/activeactive --silos 1 --port 21000 --store postgres --silo-program {application}"
                         + "".join(f" --silo-setting {setting}" for setting in settings))
    a, b = re.findall(r"your pages (\S+)", reader.log.read_text())
    reader.call(f"curl -X POST {a}/votes/tea/ann # 1")
    reader.wait_for("the vote of site a to count in site b", lambda: reader.curl(f"curl -X POST {b}/votes/tea/bob").stdout == "2")
    reader.call(f"curl -X POST '{a}/seats/hall/ann?count=2' # 98")
    reader.call(f"curl -X POST '{b}/seats/hall/bob?count=3' # 95")
    return json.loads((reader.folder / ".world/world.json").read_text()) | {"silo": re.findall(r"silo a-1 +(http\S+)", reader.log.read_text())[0]}


def check(reader, project: Path, say) -> None:
    orleans = re.search(r"<OrleansVersion>(.*)<", (project / "Directory.Packages.props").read_text())[1]
    reader.folder.parent.chmod(0o755)  # PostgreSQL does not run as root

    def publish(name: str, packages: list[str], code: str = "", options: str = "") -> Path:
        (folder := reader.folder / name).mkdir()
        references = "".join(
            f'<PackageReference Include="{package}" Version="{orleans if package.startswith("Microsoft") else "*-*"}" />' for package in packages)
        (folder / "App.csproj").write_text(
            '<Project Sdk="Microsoft.NET.Sdk.Web"><PropertyGroup><TargetFramework>net11.0</TargetFramework>'
            f"<ImplicitUsings>enable</ImplicitUsings></PropertyGroup><ItemGroup>{references}</ItemGroup></Project>")
        if code:
            (folder / "Program.cs").write_text(code)
        else:
            for file in (project / "src/ActiveActive.Templates/activeactive").glob("*.cs"):
                shutil.copy(file, folder)
        reader.run(f"dotnet publish -r linux-x64 -o out {options}", folder)
        say(f"  {megabytes(folder / 'out/App.dll'):5.1f} MB: {', '.join(packages)} {options}")
        return folder / "out/App.dll"

    publish("plain", ["Microsoft.Orleans.Server"], program("builder.UseOrleans(silo => silo.UseLocalhostClustering());"))
    bundle = publish("bundle", ["ActiveActive.Orleans"])
    web = publish("web", ["ActiveActive.Client.Web"], program("builder.Services.AddActiveActiveClient(builder.Configuration);"))
    on_hubs = publish("hubs", [CORE, POSTGRES, "ActiveActive.AzureEventHubs"])
    on_kafka = publish("kafka", [CORE, POSTGRES, "ActiveActive.Kafka"], options="-p:KafkaLibrary=centos8-librdkafka")
    alone = publish("alone", [CORE, "Microsoft.Orleans.Persistence.Redis"], program(
        'builder.AddActiveActiveSilo(silo => silo.AddRedisGrainStorage("own", o => o.ConfigurationOptions = new() { EndPoints = { "127.0.0.1:1" } }));'))
    assert megabytes(on_hubs) <= MOST_MEGABYTES
    assert [len(list(silo.parent.glob("*librdkafka*"))) for silo in (bundle, on_kafka, on_hubs)] == [3, 1, 0]
    assert not [file for name in NOT_CHOSEN for made in (web, on_hubs, on_kafka) for file in made.parent.glob(f"{name}.dll")]

    refuses(reader, f"dotnet {alone}", "ActiveActive.Redis")
    refuses(reader, f"dotnet {alone} --Store:ConnectionString=Host=127.0.0.1 --Streams:Hub=events", POSTGRES, "ActiveActive.AzureEventHubs")
    refuses(reader, f"dotnet {on_hubs} --Store:ConnectionString=127.0.0.1:1 --Replication:Hubs:a:BootstrapServers=127.0.0.1:1",
            "ActiveActive.Redis", "ActiveActive.Kafka")

    world = start(reader, on_hubs, [])
    for page in (f"{world['silo']}/dashboard/", world["sites"][0]["dashboard"]):
        refuses(reader, f'curl -s --fail-with-body -H "Authorization: Bearer $(cat .world/admin.key)" {page}', "ActiveActive.Dashboard")
    refuses(reader, "tools/activeactive client drill run site-loss --practice", "ActiveActive.Drills.Silo")
    reader.stop()
    start(reader, on_kafka, [f"Replication:Hubs:{site}:Namespace=" for site in "ab"])
    say("  both sites served on either hub, and what needs another package named it")
