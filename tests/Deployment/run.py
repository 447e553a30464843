#!/usr/bin/env python3
"""Starts the whole deployment from docker-compose.yml in a Docker engine of its own, and does with it what operators do (docs/reference/compose.md).

  run.py [FOLDER]   as root, after 'dotnet build -c Release'; FOLDER keeps images, volumes and logs (else they go)

Site a is on Redis and site b on PostgreSQL. Shops through both gateways, tries every door, replaces every secret, silo and gateway under load,
loses a site, restarts the machine, and takes a backup. Exit code 0: no call failed,
nothing was lost, every service was healthy and ended in time.
"""
import json
import os
import signal
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from doors import certificates_shown, check_doors, check_nothing_leaks, read_secrets
from engine import Engine
from images import PROJECT, make

sys.path.append(f"{PROJECT}/tests/OwnApplication")
from user import SMALL  # noqa: E402

BASES = {"mcr.microsoft.com/dotnet/sdk:11.0", "mcr.microsoft.com/dotnet/aspnet:11.0"}
began = time.monotonic()


def say(text: str) -> None:
    print(f"{time.monotonic() - began:6.1f} {text}", flush=True)


class Deployment:
    """The commands of docs/reference/compose.md, as they stand there."""

    def __init__(self, engine: Engine, folder: str):
        self.engine, self.folder = engine, folder
        self.settings = {"COMPOSE_PROFILES": "kafka,dns", "BACKUPS": f"{folder}/backups", "SETTINGS": folder}
        for kind, settings in (("silo", SMALL), ("gateway", {})):
            with open(f"{folder}/{kind}.env", "w") as file:
                file.writelines(f"{key}={value}\n" for key, value in settings.items())
        self.printed = ""
        self.write_settings()
        engine.environment["COMPOSE_ENV_FILES"] = f"{folder}/.env"

    def check_less_often(self) -> None:
        """Each health check starts several processes. With three hosts' containers on one machine, they alone take a core."""
        services = json.loads(self.compose("config", "--format", "json"))["services"]
        slower = {name: {"healthcheck": {"interval": "20s"}} for name, service in services.items()
                  if service.get("healthcheck", {}).get("interval") in ("5s", "10s")}
        with open(f"{self.folder}/checks.json", "w") as file:
            json.dump({"services": slower}, file)
        self.engine.environment["COMPOSE_FILE"] = f"{PROJECT}/docker-compose.yml:{self.folder}/checks.json"

    def write_settings(self) -> None:
        """The example, with what differs from it."""
        with open(f"{PROJECT}/.env.example") as example, open(f"{self.folder}/.env", "w") as written:
            written.writelines(line for line in example if line.partition("=")[0] not in self.settings)
            written.writelines(f"{name}={value}\n" for name, value in self.settings.items())

    def compose(self, *arguments: str) -> str:
        return self.engine.run("docker", "compose", *arguments, cwd=PROJECT)

    def client(self, *arguments: str) -> str:
        # A call is to fail for a reason, and not because the machine is busy.
        return self.tool("client", "--timeout", "120", *arguments)

    def operator(self, *arguments: str) -> str:
        return self.tool("operator", *arguments)

    def tool(self, *arguments: str) -> str:
        printed = self.compose("run", "--rm", "--no-TTY", *arguments)
        self.printed += printed
        return printed

    def start_and_shop(self) -> None:
        """Eight of ten packs of tea are left afterwards."""
        images = set(self.compose("config", "--images").split())
        own = {image for image in images if image.startswith("activeactive-")}
        step("images of this machine's programs", lambda: make(self.engine, f"{self.folder}/context", sorted(images - own | BASES)))
        step("docker compose build", lambda: self.compose("build"))
        step("docker compose up", lambda: self.compose("up", "--build", "--detach"))
        step("all is ready", self.until_ready)
        self.client("shop", "put-product", "tea", "Green tea", "4.50")
        self.client("shop", "stock", "tea", "--set", "10")
        self.until_told("Green tea", "shop", "browse", "tea", site="b")
        self.client("shop", "add", "ann", "tea", "2")
        self.until_told("tea", "shop", "cart", "ann", site="b")
        self.client("shop", "checkout", "ann")

    def until_ready(self) -> None:
        """Healthy, running where a service cannot say so, or at its end where that is its task."""
        def waiting() -> str:
            services = [json.loads(line) for line in self.compose("ps", "--all", "--format", "json").splitlines()]
            if refused := [at["Service"] for at in services if at["Status"].startswith("Restarting (2)")]:
                raise RuntimeError(f"{refused[0]} refuses its settings: {self.compose('logs', '--tail', '3', refused[0])}")
            return ", ".join(f"{at['Service']} is {at['Status']}" for at in services
                             if at["Health"] not in ("", "healthy") or (at["State"] != "running" and at["ExitCode"] != 0))
        until("all is ready", lambda: waiting() or None)

    def until_told(self, text: str, *arguments: str, site: str = "a") -> None:
        """What one site acknowledged is at the other a moment later: asks until the answer says so."""
        scheme = "https" if self.settings.get("SECURITY", "tls") == "tls" else "http"

        def missing() -> str | None:
            try:
                told = self.client("--gateway", f"{scheme}://gateway-{site}:8080", *arguments)
            except RuntimeError as refused:
                told = str(refused)
            return None if text in told.replace('": ', '":') else told
        until(f"'{' '.join(arguments)}' at site {site} says '{text}'", missing)

    def load_while(self, act: Callable[[], object]) -> None:
        """Shoppers of both sites until something is done. Each call has to succeed, and all that was acknowledged to be there."""
        doing = ThreadPoolExecutor(1).submit(act)
        begun = failed = 0
        while not doing.done():
            summary = json.loads(self.client("--json", "load", "--rate", "5", "--duration", "60", "--sites", "a,b"))
            begun, failed = begun + summary["begun"], failed + summary["failed"]
            if summary["failed"] or not summary["verification"]["holds"]:
                raise AssertionError(f"calls failed or were lost: {json.dumps(summary)}")
        doing.result()
        say(f"{begun} calls, {failed} failed")


def until(what: str, missing: Callable[[], str | None]) -> None:
    """Asks until nothing is missing any more."""
    asked = time.monotonic()
    while (told := missing()) is not None:
        if time.monotonic() - asked > 600:
            raise TimeoutError(f"not within 10 min: {what}; {told}")
        # Asking costs about a second of a core, which the silos that start would lack.
        time.sleep(3)


def step(text: str, act: Callable[[], object]) -> None:
    begun = time.monotonic()
    act()
    say(f"{text}: {time.monotonic() - begun:.0f} s")


def check_names_and_monitoring(engine: Engine) -> None:
    """The name servers answer over both protocols, and Prometheus reaches all that it is to watch."""
    for protocol in ("+notcp", "+tcp"):
        for port, address in ((18053, "192.0.2.1"), (28053, "203.0.113.1")):
            told = engine.run("dig", "+short", protocol, "@127.0.0.1", "-p", str(port), "shop.example")
            if address not in told:
                raise AssertionError(f"the name server on port {port} says {told}")

    def unseen() -> str | None:
        targets = json.loads(engine.run("curl", "-s", "http://127.0.0.1:19090/api/v1/targets"))["data"]["activeTargets"]
        return ", ".join(target["labels"]["instance"] for target in targets if target["health"] != "up") or None
    until("Prometheus reaches all that it watches", unseen)


def rotate(deployment: Deployment) -> None:
    """docs/reference/compose.md, 'Keys and certificates'. Silos that start afterwards prove that the stores have the new passwords."""
    secrets, certificates = read_secrets(deployment.compose), certificates_shown(deployment.compose)
    deployment.tool("--env", "RENEW=now", "secrets")
    deployment.tool("rotate")
    until("servers show their new certificates", lambda: ", ".join(certificates & certificates_shown(deployment.compose)) or None)
    now = read_secrets(deployment.compose)
    # Those of four authorities, and the old key of replication, which still verifies.
    if len(secrets & now) != 5:
        raise AssertionError(f"{len(secrets & now)} secrets are as they were")
    check_nothing_leaks(deployment.compose, secrets | now, deployment.printed)


def update(deployment: Deployment) -> None:
    """A setting that all silos and gateways have is changed."""
    deployment.settings["ALLOW_PLAIN_TEXT"] = "Dns"
    deployment.write_settings()
    deployment.engine.run("deploy/update", cwd=PROJECT)


def operate(engine: Engine, folder: str) -> None:
    deployment = Deployment(engine, folder)
    deployment.settings["STORE_KIND_B"] = "postgres"
    deployment.write_settings()
    deployment.check_less_often()
    deployment.start_and_shop()
    deployment.until_told("order-", "shop", "orders", "tea", "--prefer-site", "b", site="b")
    step("names are answered, and all is watched", lambda: check_names_and_monitoring(engine))
    step("every door is closed without its credential", lambda: check_doors(deployment.compose))
    step("every secret is replaced, and then every silo and gateway", lambda: deployment.load_while(lambda: (rotate(deployment), update(deployment))))
    deployment.client("audit", "verify")
    step("backup", lambda: deployment.operator("backup", "--to", "shop-a.backup"))
    deployment.operator("backup", "check", "shop-a.backup")
    step("backup of PostgreSQL", lambda: deployment.operator("backup", "--site", "b", "--to", "shop-b.backup"))
    site_b = [name for name in deployment.compose("config", "--services").split() if "-b" in name and not name.startswith("hub-topic")]
    step("site b is lost", lambda: deployment.compose("kill", *site_b))
    deployment.client("shop", "add", "bob", "tea", "3")
    check_nothing_leaks(deployment.compose, read_secrets(deployment.compose), deployment.printed)
    step("site b is back", lambda: (deployment.compose("start", *site_b), deployment.until_ready()))
    step("both sites hold the same", lambda: deployment.until_told("identical", "verify"))
    step("the machine is shut down", engine.stop)
    step("it is started, and all is ready again", lambda: (engine.start(), deployment.until_ready()))
    deployment.until_told('"available":8', "--json", "shop", "stock", "tea", site="b")
    deployment.until_told("tea", "shop", "cart", "bob", site="b")


def run_in(folder: str, act: Callable[[Engine, str], None]) -> int:
    engine = Engine(f"{folder}/engine")
    try:
        act(engine, folder)
        return 0
    except (AssertionError, RuntimeError, TimeoutError) as failure:
        say(f"FAILED: {failure}")
        return 1
    finally:
        engine.close()


def alone(act: Callable[[Engine, str], None]) -> None:
    """With an engine of its own, in the folder that the command line names or in a temporary one."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    if len(sys.argv) > 1:
        os.makedirs(sys.argv[1], exist_ok=True)
        sys.exit(run_in(os.path.abspath(sys.argv[1]), act))
    with tempfile.TemporaryDirectory() as temporary:
        sys.exit(run_in(temporary, act))


if __name__ == "__main__":
    alone(operate)
