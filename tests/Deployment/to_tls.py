#!/usr/bin/env python3
"""Takes an installation in plain text to TLS, in both ways that the documents describe. Not in CI.

  to_tls.py [FOLDER]   as root, after 'dotnet build -c Release'; FOLDER keeps images and logs (else they go), but no volumes

First site by site under load, then with a stop and new volumes (docs/reference/upgrading.md).
Exit code 0: no call failed, nothing was lost, and plain text is refused in the end.
"""
import json
import os
import shutil
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from doors import SILO_PORT, check_doors, inside
from engine import Engine
from images import PROJECT
from run import Deployment, alone, say, step, until

SITES = ("a", "b")
EARLIER = {"SECURITY": "plain", "ADMIN_KEY": "a-key-for-this-test-alone", "SQL_PASSWORD": "sql-secret", "STORE_PASSWORD": "store-secret"}
SILOS = {site: [f"silo-{site}-{number}" for number in (1, 2, 3)] for site in SITES}
TLS = {"Tls__CertificateFile": "/tls/service.pem", "Tls__AuthorityFile": "/tls/services.pem", "Tls__AllowPlainText": "true"}


def add_to_compose(deployment: Deployment, added: dict[str, tuple[dict[str, str], list[str]]]) -> None:
    """A second Compose file, with further settings and volumes of silos and gateways."""
    services = {name: {"environment": settings, "volumes": volumes} for name, (settings, volumes) in added.items()}
    path = f"{deployment.folder}/added.json"
    with open(f"{path}.new", "w") as file:
        json.dump({"services": services}, file)
    os.replace(file.name, path)
    deployment.engine.environment["COMPOSE_FILE"] = f"{PROJECT}/docker-compose.yml:{path}"


def site_by_site(deployment: Deployment) -> None:
    """docs/reference/upgrading.md, 'Site by site'."""
    folder, added = f"{deployment.folder}/certificates", {}
    deployment.engine.run("env", "SECURITY=tls", "OWNER=1654:1654", "sh", f"{PROJECT}/deploy/make-secrets", f"{folder}/authority",
                          *(f"{site}={folder}/{site}" for site in SITES))

    def start(names: list[str], secrets: str, settings: dict[str, str]) -> None:
        added.update({name: (TLS | settings, [f"{folder}/{secrets}:/tls:ro"]) for name in names})
        add_to_compose(deployment, added)
        deployment.compose("up", "--detach", "--no-deps", *names)
        deployment.until_ready()

    for site, other, still_plain in (("a", "b", {"Clusters__b__PlainText": "true"}), ("b", "a", {})):
        deployment.client("drain", site)
        until(f"site {other} owns all groups", lambda: moving_trouble(deployment, other))
        deployment.compose("stop", *SILOS[site])
        start(SILOS[site], f"{site}/silo", {})
        for at in SITES:
            start([f"gateway-{at}"], f"{at}/gateway", still_plain)
        deployment.client("undrain", site)
        say(f"site {site} has TLS")


def moving_trouble(deployment: Deployment, site: str) -> str | None:
    """A site that was away is copied to before it can own groups again."""
    try:
        deployment.client("ownership", "move", site, "--all")
        return None
    except RuntimeError as stayed:
        return str(stayed)


def shop_while(deployment: Deployment, act: Callable[[], object]) -> None:
    """Each call has to succeed. One site is away most of the time, so what they hold is compared afterwards."""
    doing = ThreadPoolExecutor(1).submit(act)
    begun, failures = 0, []
    while not doing.done():
        told = deployment.client("--json", "load", "--rate", "10", "--duration", "15", "--products", "4", "--no-verify")
        begun += json.loads(told)["begun"]
        if json.loads(told)["failed"]:
            failures.append(told)
    doing.result()
    if failures:
        raise AssertionError(f"calls failed: {failures}")
    say(f"{begun} calls, 0 failed")


def check_greeting(deployment: Deployment, expected: int) -> None:
    """A silo without TLS greets whoever connects."""
    told = inside(deployment.compose, "gateway-a", f"timeout 20 head -c 1 < /dev/tcp/{SILO_PORT.replace(':', '/')} 2> /dev/null | wc -c")
    if told.strip() != str(expected):
        raise AssertionError(f"a silo's greeting in plain text: expected {expected} bytes, got {told}")


def with_a_stop(deployment: Deployment) -> None:
    """docs/reference/upgrading.md, 'With Compose'."""
    deployment.operator("backup", "--site", "b", "--to", "shop-b.backup")
    deployment.operator("backup", "--to", "shop-a.backup")
    deployment.compose("down")
    deployment.settings = {name: value for name, value in deployment.settings.items() if name not in EARLIER}
    deployment.settings["COMPOSE_PROJECT_NAME"] = "shop-tls"
    deployment.write_settings()
    add_to_compose(deployment, {})
    deployment.compose("up", "--detach", "--wait", "store-a", "store-b", "etcd-a", "etcd-b", "etcd-w")
    deployment.operator("restore", "--from", "shop-a.backup")
    deployment.operator("restore", "--from", "shop-b.backup", "--site", "b", "--without-strong")
    deployment.compose("up", "--detach")
    deployment.until_ready()


def check_kept(deployment: Deployment) -> None:
    deployment.until_told("identical", "verify")
    for site in SITES:
        deployment.until_told("Green tea", "shop", "browse", "tea", site=site)
        deployment.until_told('"available":8', "--json", "shop", "stock", "tea", site=site)
        deployment.until_told("tea", "shop", "cart", "bob", site=site)


def remove_installations(engine: Engine, folder: str) -> None:
    """All but the images."""
    for project in engine.run("docker", "compose", "ls", "--all", "--quiet").split():
        engine.run("docker", "compose", "--project-name", project, "down", "--timeout", "0", cwd="/")
    if volumes := engine.run("docker", "volume", "ls", "--quiet").split():
        engine.run("docker", "volume", "rm", *volumes)
    shutil.rmtree(f"{folder}/backups", ignore_errors=True)


def change_over(engine: Engine, folder: str) -> None:
    remove_installations(engine, folder)
    deployment = Deployment(engine, folder)
    deployment.settings |= EARLIER | {"COMPOSE_PROJECT_NAME": "shop"}
    deployment.write_settings()
    add_to_compose(deployment, {})
    try:
        deployment.start_and_shop()
        deployment.client("--gateway", "http://gateway-b:8080", "shop", "add", "bob", "tea", "3")
        check_greeting(deployment, 1)
        step("site by site", lambda: shop_while(deployment, lambda: site_by_site(deployment)))
        check_greeting(deployment, 0)
        check_kept(deployment)
        step("with a stop", lambda: with_a_stop(deployment))
        check_kept(deployment)
        deployment.client("shop", "checkout", "bob")
        deployment.until_told('"available":5', "--json", "shop", "stock", "tea", site="b")
        step("every door is closed without its credential", lambda: check_doors(deployment.compose))
    finally:
        with open(f"{folder}/to-tls.log", "w") as log:
            log.write(deployment.compose("logs"))
        del engine.environment["COMPOSE_FILE"]
        remove_installations(engine, folder)


if __name__ == "__main__":
    alone(change_over)
