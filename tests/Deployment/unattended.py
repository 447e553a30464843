#!/usr/bin/env python3
"""O12, O13: the deployment that 'activeactive deploy' writes for three hosts is left alone. It runs as root.

  reboots        each site's host under load; then all three, with an address that comes after Docker
  faults         a container is stopped, and 'doctor' is asked; if it says that site a could be lost, site a is killed
  certificates   they last minutes, and the application outlives them
  upkeep         backups are made and pruned; a host keeps its settings; an outdated server is replaced; old images go

Exit code 0: every grain saved, the doctor was never wrong, and no acknowledged write is missing.
"""
import argparse
import json
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Callable
from datetime import datetime, timedelta, timezone
from pathlib import Path

from engine import Engine
from own_application import DEPLOY, HOSTS, PAGE, on_engine, use_three_hosts, write_deployment
from user import PROJECT, User, say, until

GRAINS = 20
SITES = dict(zip("abw", HOSTS))
# Whether site a could be lost without it. The sites are alike, so these are site b's and the witness's.
EXPECTED = {"etcd-w": False, "etcd-b": False, "front-b": False, "gateway-b": False, "sql-b": False, "silo-b-2": True}
CERTIFICATES_LAST = timedelta(seconds=150)


def folder_of(site: str) -> str:
    return f"hosts/{SITES[site]}/activeactive/orders"


def containers(user: User, site: str) -> str:
    """Those that run."""
    return " ".join(user.run(f"docker ps --quiet --filter label=com.docker.compose.project=orders-{site}").split())


def until_well(user: User) -> None:
    until("all is well", lambda: user.run("deploy/activeactive doctor"))


def install(user: User, feed: Path) -> None:
    user.prepare(feed)
    shutil.copy(PROJECT / "tests/Deployment/Visits.cs", user.folder / "Orders")
    (user.folder / "Contracts/IVisits.cs").write_text("namespace Orders; public interface IVisits : IEntries;")
    user.edit("Front/Program.cs", "app.Run();", 'Map<IVisits>("visits");\napp.Run();')
    user.edit("Orders/appsettings.json", '"OwnSite"', '"None"')
    user.start_database()
    use_three_hosts(user)
    write_deployment(user, f"{DEPLOY} --hosts {','.join(HOSTS)}", [(host, 18080) for host in HOSTS[:2]])
    user.type(PAGE, "deploy/update")
    until_well(user)
    print(user.run("deploy/activeactive ownership move --back; deploy/activeactive doctor"))
    user.callers.change_each()


def reboot(user: User, what: str, stop: Callable[[], object], start: Callable[[], object], is_all: bool) -> None:
    user.run("deploy/activeactive ownership move --back")
    visits = [f"/visits/{time.time_ns()}-{number}" for number in range(GRAINS)]
    for grain in visits:
        user.callers.put(f"{grain}/seen")
    moments = [time.monotonic()]

    def act() -> None:
        stop()
        moments.append(time.monotonic())
        start()
        until_well(user)
        moments.append(time.monotonic())

    if is_all:
        user.callers.work_while(act)
    else:
        user.under_load(f"the reboot of {what}", act)
    user.expect("release 1 in EUR")
    saved = sum(json.loads(user.callers.get(grain)) == ["seen"] for grain in visits)
    say(f"{what}: stopped in {moments[1] - moments[0]:.0f} s, all well {moments[2] - moments[1]:.0f} s later, {saved} of {GRAINS} grains saved")
    assert saved == GRAINS


def reboots(user: User, engine: Engine) -> None:
    for site in "ab":
        running = containers(user, site)
        reboot(user, site, lambda: user.run(f"docker stop {running}"), lambda: user.run(f"docker start {running}"), is_all=False)

    def start_without_an_address() -> None:
        engine.run("ip", "address", "delete", f"{HOSTS[1]}/32", "dev", "lo")
        engine.start()
        assert "sql-b" not in user.run("docker ps"), "Docker has started it without its address, so this shows nothing"
        engine.run("ip", "address", "add", f"{HOSTS[1]}/32", "dev", "lo")

    reboot(user, "all", engine.stop, start_without_an_address, is_all=True)


def faults(user: User, _: Engine) -> None:
    for service, is_safe in EXPECTED.items():
        container = f"orders-{service.split('-')[1]}-{service}-1"
        user.run(f"docker stop {container}")
        found = json.loads(user.run("deploy/activeactive doctor --json 2> /dev/null || true"))
        verdict = next(site for site in found["sites"] if site["site"] == "a")
        say(f"without {service}, losing site a is {verdict['loss']}: {verdict['reasons'][:1]}")
        assert (verdict["loss"] == "safe") == is_safe and found["summary"].startswith("all is well") <= is_safe
        if is_safe:
            lose_site_a(user)
        user.run(f"docker start {container}")
        until_well(user)
    user.expect("release 1 in EUR")


def lose_site_a(user: User) -> None:
    running, began = containers(user, "a"), time.monotonic()
    user.run(f"docker kill {running}")
    until("site b serves alone", user.callers.change_each)
    say(f"site b takes a write to every grain {time.monotonic() - began:.0f} s after the loss of site a")
    user.run(f"docker start {running}")


def shorten(user: User, file: Path, end: datetime) -> None:
    """Signs a certificate again, with another end."""
    issuer = user.run(f"openssl x509 -noout -issuer -in {file}").split()[-1]
    key = file.with_suffix(".key") if file.name == "site.pem" else file
    authority = f"deploy/secrets/authority/{issuer}"
    (user.folder / "ca.conf").write_text(
        "[ca]\ndefault_ca=own\n[own]\ndatabase=ca.index\nrand_serial=yes\nnew_certs_dir=.\ndefault_md=sha256\npolicy=any\ncopy_extensions=copy\n"
        "[any]\ncommonName=supplied\n")
    user.run(f": > ca.index; openssl x509 -x509toreq -copy_extensions copy -in {file} -key {key} -out ca.csr; "
             f"openssl ca -batch -notext -config ca.conf -cert {authority}.pem -keyfile {authority}.key -enddate {end:%y%m%d%H%M%S}Z -in ca.csr -out ca.pem; "
             f"({'' if key != file else f'openssl pkey -in {key};'} cat ca.pem) > {file}.short; mv {file}.short {file}")


def certificates(user: User, _: Engine) -> None:
    renewers = " ".join(f"orders-{site}-certificates-1" for site in SITES)
    user.run(f"docker stop {renewers}")
    end = datetime.now(timezone.utc) + CERTIFICATES_LAST
    for site in SITES:
        for name in ("service.pem", "etcd.pem", "site.pem"):
            for file in (user.folder / folder_of(site) / "secrets" / site).glob(f"*/{name}"):
                shorten(user, file, end)
    until("the doctor warns", lambda: user.run("(deploy/activeactive doctor || true) | grep 'sees the certificate of the arbiter'"))

    def outlive() -> None:
        user.run(f"docker start {renewers}")
        until("they have ended", lambda: user.run(f"[ $(date +%s) -gt {end.timestamp():.0f} ]"))
        # Only new connections show which certificates the servers have.
        user.run("docker restart orders-b-silo-b-1-1 orders-b-steward-1")
        until_well(user)

    user.under_load("the end of all certificates", outlive)
    user.run("deploy/activeactive backup --to after-renewal.backup")
    user.expect("release 1 in EUR")


def upkeep(user: User, _: Engine) -> None:
    settings = user.folder / "deploy/settings/silo.env"
    kept = settings.read_text()
    settings.write_text("")
    assert "RememberedPlaces" in user.run("! deploy/update"), "a folder with defaults has replaced the hosts' settings"
    settings.write_text(f"{kept}Shop__Password=ab$cd\n")
    assert "single quotes" in user.run("! deploy/update a"), "a password was cut off at its dollar sign"
    settings.write_text(f"{kept}Shop__Password='ab$cd'\n")

    scheduled = user.folder / folder_of("b") / "backups/scheduled"
    user.run(f"mkdir -p {scheduled}; cd {scheduled}; touch --date 2020-01-01 b-20200101T000000Z.backup")
    user.edit("deploy/.env", "MINUTES=1440\nBACKUPS_KEPT=14", "MINUTES=1\nBACKUPS_KEPT=1")
    user.run("echo 'ENV TZ=Europe/Berlin' >> deploy/.activeactive/Dockerfile; echo ETCD_HEARTBEAT=110 >> deploy/.env")
    user.under_load("an update", lambda: print(user.type(PAGE, "deploy/update --servers")[-1500:]), may_fail=True)
    assert user.run("docker exec orders-a-front-a-1 printenv TZ; docker exec orders-w-etcd-w-1 printenv ETCD_HEARTBEAT_INTERVAL").split() \
        == ["Europe/Berlin", "110"]
    assert not user.run("docker images --quiet --filter dangling=true --filter label=activeactive.deployment=orders")

    until("the old backup is pruned", lambda: user.run(f"[ ! -e {scheduled}/b-20200101T000000Z.backup ]"))
    assert list(scheduled.glob("b-*.backup"))
    until_well(user)
    print(said := user.run("deploy/activeactive doctor"))
    assert " ago" in said.partition("last good backup")[2]
    user.expect("release 1 in EUR")


PARTS = {part.__name__: part for part in (reboots, faults, certificates, upkeep)}


def main(options: argparse.Namespace, folder: Path) -> int:
    def act(user: User, engine: Engine) -> None:
        install(user, options.packed.resolve())
        for part in options.only or PARTS:
            PARTS[part](user, engine)

    return on_engine(folder, act)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("packed", type=Path, help="has what 'dotnet pack -c Release' made")
    parser.add_argument("folder", type=Path, nargs="?", help="keeps images and logs")
    parser.add_argument("--only", nargs="+", choices=PARTS)
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="unattended-") as temporary:
        sys.exit(main(arguments, (arguments.folder or Path(temporary)).resolve()))
