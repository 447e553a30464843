"""Somebody with a plain Orleans application, in a folder outside the checkout, who types what the manual says."""
import glob
import json
import os
import shutil
import signal
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from callers import Callers

HERE = Path(__file__).resolve().parent
PROJECT = HERE.parents[1]
# Where the application's appsettings.json has its database.
ADDRESS, PORT = "10.10.0.1", 5433
AS_POSTGRES = "setpriv --reuid=postgres --regid=postgres --clear-groups"
# All sites share this machine's memory.
SMALL = {"Silo__RememberedPlaces": "10000"}
began = time.monotonic()


def say(text: str) -> None:
    print(f"{time.monotonic() - began:6.1f} {text}", flush=True)


def until(what: str, ask: Callable[[], object]) -> None:
    """Asks until it does not fail any more."""
    asked = time.monotonic()
    while True:
        try:
            ask()
            return
        except (OSError, RuntimeError) as failure:
            if time.monotonic() - asked > 600:
                raise TimeoutError(f"not within 10 min: {what}: {failure}") from failure
            time.sleep(1)


class User:
    def __init__(self, folder: Path, environment: dict[str, str], network: str | None):
        """network: the file of the namespace in which servers run; None for this one."""
        self.folder, self.callers = folder, Callers(network)
        self.inside = ["nsenter", f"--net={network}"] if network else []
        self.environment = environment | {
            "DOTNET_NOLOGO": "1", "MSBUILDDISABLENODEREUSE": "1", "NUGET_PACKAGES": f"{folder}/installed", "PATH": f"{folder}/tools:{environment['PATH']}"}
        self.running: dict[str, subprocess.Popen] = {}

    def run(self, command: str, inside: bool = True) -> str:
        """inside: where the servers are. Outside is where packages come from."""
        done = subprocess.run([*(self.inside if inside else []), "bash", "-ec", command], cwd=self.folder, env=self.environment, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if done.returncode:
            raise RuntimeError(f"'{command}' ended with {done.returncode}:\n{done.stdout[-6000:]}")
        return done.stdout

    def type(self, page: str, command: str, folder: str = ".") -> str:
        """A command that a page of the manual has, letter for letter."""
        assert command in (PROJECT / "docs" / page).read_text(), f"{page} does not have the command '{command}'"
        begun = time.monotonic()
        printed = self.run(f"cd {folder}; {command}", inside=not command.startswith("activeactive deploy"))
        say(f"$ {command}   ({time.monotonic() - begun:.0f} s)")
        return printed

    def edit(self, file: str, old: str, new: str) -> None:
        text = (self.folder / file).read_text()
        assert old in text, f"{file} does not have '{old}'"
        (self.folder / file).write_text(text.replace(old, new))

    def start(self, name: str, command: str) -> None:
        with open(self.folder / f"{name}.log", "a") as log:
            self.running[name] = subprocess.Popen([*self.inside, "bash", "-c", command], cwd=self.folder, env=self.environment,
                                                  stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def stop(self, *names: str) -> None:
        for name in names or list(self.running):
            process = self.running.pop(name)
            process.send_signal(signal.SIGQUIT if name == "database" else signal.SIGTERM)
            process.wait()

    def use_feed(self, feed: Path) -> None:
        # The machine's packages save downloads, but not an earlier build of ours.
        (self.folder / "known").mkdir()
        for package in Path(os.environ.get("NUGET_PACKAGES", Path.home() / ".nuget/packages")).iterdir():
            if not package.name.startswith("activeactive"):
                (self.folder / "known" / package.name).symlink_to(package)
        (self.folder / "nuget.config").write_text(
            f'<configuration><packageSources><add key="packed" value="{feed}" /></packageSources>'
            f'<fallbackPackageFolders><add key="known" value="{self.folder}/known" /></fallbackPackageFolders></configuration>')

    def prepare(self, feed: Path) -> None:
        """Builds the plain application, and then moves it in as docs/start/moving-in.md says. Only this needs a registry."""
        for project in ("Contracts", "Orders", "Front"):
            shutil.copytree(HERE / project, self.folder / project)
        self.use_feed(feed)
        self.run("for project in Orders Front; do dotnet publish $project -v quiet -o plain/$project; done", inside=False)
        self.run("dotnet tool install activeactive --tool-path tools; dotnet add Orders package ActiveActive.Orleans; "
                 "dotnet add Front package ActiveActive.Client.Web", inside=False)
        self.edit("Orders/Program.cs", 'builder.UseOrleans(silo => silo\n    .UseLocalhostClustering(serviceId: "orders-eu")',
                  "builder.AddActiveActiveSilo(silo => silo")
        self.edit("Front/Program.cs", 'builder.UseOrleansClient(client => client.UseLocalhostClustering(serviceId: "orders-eu"));',
                  "builder.Services.AddActiveActiveClient(builder.Configuration);")
        ours = {"Sharing": {"Default": "Strong", "Import": "OwnSite"}, "Silo": {"ServiceId": "orders-eu"}}
        self.edit("Orders/appsettings.json", '  "AllowedHosts"', f'  "ActiveActive": {json.dumps(ours)},\n  "AllowedHosts"')
        say("the application has moved in, with no grain changed")

    def start_database(self) -> None:
        """The application's own. It stays where it is throughout."""
        programs = max(glob.glob("/usr/lib/postgresql/*/bin"))
        for folder in (self.folder, self.folder.parent):
            folder.chmod(folder.stat().st_mode | 0o011)
        self.run(f"mkdir database; chown postgres database; {AS_POSTGRES} {programs}/initdb --pgdata database --username postgres --auth trust")
        self.run("echo 'host all all all trust' >> database/pg_hba.conf")
        self.start("database", f"exec {AS_POSTGRES} {programs}/postgres -D database -p {PORT} -c listen_addresses={ADDRESS} "
                               "-c unix_socket_directories= -c max_connections=300")
        sql = f"{programs}/psql --host {ADDRESS} --port {PORT} --username postgres -v ON_ERROR_STOP=1"
        until("the database answers", lambda: self.run(f"{sql} -c 'CREATE DATABASE orders'"))
        self.run(f"{sql} orders < {HERE}/tables.sql")

    def on_plain_orleans(self, act: Callable[[], object]) -> None:
        """The programs as they were built before anything of ours was there."""
        self.start("silo", "cd plain/Orders && exec dotnet Orders.dll --urls http://127.0.0.1:5001")
        until("the plain silo listens", lambda: self.run("curl --silent http://127.0.0.1:5001"))
        self.start("front", "cd plain/Front && exec dotnet Front.dll --urls http://127.0.0.1:5002")
        self.callers.go_to([("127.0.0.1", 5002)])
        until("plain Orleans answers", lambda: self.callers.get("/about"))
        act()
        self.callers.check()
        self.stop("front", "silo")
        say(f"plain Orleans has all {self.callers.acknowledged} acknowledged writes")

    def expect(self, about: str) -> None:
        """Every gateway leads to that release, and to all that was acknowledged."""
        for door in range(len(self.callers.doors)):
            until("the application answers", lambda: self.callers.get("/about", door))
            assert (told := self.callers.get("/about", door)) == about, f"it says '{told}', not '{about}'"
        self.callers.check()
        say(f"both gateways have all {self.callers.acknowledged} acknowledged writes")

    def under_load(self, what: str, act: Callable[[], object], may_fail: bool = False) -> None:
        before = self.callers.acknowledged
        failures = self.callers.work_while(act)
        acknowledged = self.callers.acknowledged - before
        say(f"{what}: {acknowledged} writes acknowledged, {len(failures)} failed")
        assert acknowledged > len(failures) and (may_fail or not failures), "\n".join(failures[:20])
