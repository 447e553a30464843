#!/usr/bin/env python3
"""Takes a plain Orleans application to production in Docker and back out, by the manual's commands, from packages, outside the checkout.

  own_application.py PACKED [machine|hosts] [FOLDER]   as root; PACKED has what 'dotnet pack -c Release' made; FOLDER keeps images and logs

machine: under load it gains a silo, gets a new release and passes the site-loss drill; then it is backed up, restored and exported.
hosts: three Compose projects on three addresses of one engine, with a script in the place of ssh; it gets a blue/green release,
  passes a drill, and site b is made anew.
Exit code 0: no call failed outside a drill, and in the end plain Orleans has every acknowledged write.
"""
import os
import re
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from engine import Engine
from images import PROJECT, make

sys.path.append(f"{PROJECT}/tests/OwnApplication")
from user import ADDRESS, SMALL, User, say, until  # noqa: E402

PAGE = "run/deployment.md"
DEPLOY = "activeactive deploy Orders/Orders.csproj --front-end Front/Front.csproj --domain orders.example"
HOSTS = ["10.0.1.5", "10.0.2.5", "10.0.3.5"]
MOST_CONTAINERS = 14
# Both sites' hosts publish one port on all their addresses, and here each has only one.
SSH = '#!/bin/sh\nmkdir -p "$HOSTS/$1" && cd "$HOSTS/$1" && PUBLISH_ADDRESS=$1 exec sh -c "$2"\n'


def write_deployment(user: User, command: str, doors: list[tuple[str, int]]) -> None:
    print(said := user.type(PAGE, command))
    assert "is not checked" not in said, "it cannot check the front end"
    assert "not precompiled" not in said and "stays as it is" not in said
    with open(user.folder / "deploy/settings/silo.env", "a") as settings:
        settings.writelines(f"ActiveActive__{key}={value}\n" for key, value in SMALL.items())
    user.callers.go_to(doors, f"{user.folder}/deploy/secrets/a/client/services.pem")


def release(user: User, command: str) -> None:
    user.type(PAGE, command)
    user.type(PAGE, "deploy/update")


def release_blue_green(user: User) -> None:
    """Every block of the guide, with a release that is taken back once."""
    page = "run/blue-green.md"
    prepare, switch, back, finish = re.findall(r"```\n(.*?)```", Path(PROJECT, "docs", page).read_text(), re.S)
    user.edit("Orders/Grains.cs", "release 1", "release 2")
    steps = [("site b is updated", prepare, 1), ("callers switch", switch, 2), ("they go back", back, 1), ("they switch again", switch, 2),
             ("site a is updated", finish, 2)]
    for what, block, serving in steps:
        user.under_load(what, lambda: [user.type(page, command) for command in block.splitlines()])
        user.expect(f"release {serving} in EUR")


def drill(user: User, name: str) -> None:
    user.under_load(f"the drill {name}", lambda: print(user.type(PAGE, f"deploy/activeactive drill run {name} --site b")), may_fail=True)


def replace_site_b(user: User) -> None:
    """Its host is gone, with the store and the member of the arbiter."""
    page, etcd = "reference/compose.md", "docker compose exec -T etcd-a etcdctl member"
    host_a, host_b = (f"hosts/{host}/activeactive/orders" for host in HOSTS[:2])
    user.run(f"(cd {host_b} && docker compose down --volumes --timeout 0); rm -r {host_b}")
    user.type(page, f"{etcd} remove $({etcd} list | grep etcd-b | cut -d , -f 1)", folder=host_a)
    user.type(page, f"{etcd} add b --peer-urls https://etcd-b:2380", folder=host_a)
    user.run("echo ETCD_INITIAL_CLUSTER_STATE=existing >> deploy/.env")
    user.type(page, "deploy/update")
    user.run(f"cd {host_b} && docker compose exec -T etcd-b etcdctl endpoint health --cluster")
    until("site b has everything again", lambda: user.type("run/recovering.md", "deploy/activeactive verify"))


def move_out(user: User) -> None:
    print(said := user.type(PAGE, "deploy/activeactive export"))
    assert "'activeactive export --cancel'" in said, "its advice names a command that the user does not have"


def on_one_machine(user: User) -> None:
    write_deployment(user, DEPLOY, [("127.0.0.1", 18080), ("127.0.0.1", 28080)])
    user.type(PAGE, "deploy/update")
    containers = [name for name in user.run("docker ps --all --format '{{.Names}}'").split() if "-front-" not in name]
    say(f"{len(containers)} containers besides the application's front ends: {' '.join(sorted(containers))}")
    assert len(containers) <= MOST_CONTAINERS
    user.expect("release 1 in EUR")
    # Some states that came from the old database are cleared: their rows must not come back.
    user.callers.change_each(removes=True, grains=slice(1, None, 4))

    user.under_load("it gains a silo", lambda: release(user, "activeactive deploy --silos 3"))
    assert len(user.run("docker ps --quiet --filter name=silo --filter health=healthy").split()) == 6
    user.edit("Orders/Grains.cs", "release 1", "release 2")
    user.under_load("it gets a new release", lambda: release(user, "activeactive deploy"))
    user.expect("release 2 in EUR")
    drill(user, "site-loss")
    user.expect("release 2 in EUR")

    print(user.type(PAGE, "deploy/activeactive backup --to orders.backup"))
    user.type(PAGE, "deploy/activeactive backup check orders.backup")
    user.type(PAGE, "docker compose --project-directory deploy down --volumes")
    user.type(PAGE, "docker compose --project-directory deploy up --detach --wait sql-a sql-b etcd-a etcd-b etcd-w")
    print(user.type(PAGE, "deploy/activeactive restore --from orders.backup"))
    user.type(PAGE, "deploy/update")
    user.expect("release 2 in EUR")
    user.run("deploy/activeactive backup --to after-restore.backup")
    user.callers.change_each(grains=slice(2, None, 4))
    move_out(user)


def use_three_hosts(user: User) -> None:
    (user.folder / "tools/ssh").write_text(SSH)
    (user.folder / "tools/ssh").chmod(0o755)
    user.environment["HOSTS"] = f"{user.folder}/hosts"


def on_three_hosts(user: User) -> None:
    use_three_hosts(user)
    write_deployment(user, f"{DEPLOY} --hosts {','.join(HOSTS)}", [(HOSTS[0], 18080), (HOSTS[1], 18080)])
    user.type(PAGE, "deploy/update")
    secrets = {host: os.listdir(user.folder / "hosts" / host / "activeactive/orders/secrets") for host in HOSTS}
    assert list(secrets.values()) == [["a"], ["b"], ["w"]], f"the hosts have the secrets {secrets}"
    user.expect("release 1 in EUR")
    release_blue_green(user)
    drill(user, "site-loss")
    replace_site_b(user)
    user.expect("release 2 in EUR")
    move_out(user)


def main(feed: Path, way: str, folder: Path) -> int:
    def act(user: User, _: Engine) -> None:
        user.prepare(feed)
        user.start_database()
        user.on_plain_orleans(user.callers.change_each)
        {"machine": on_one_machine, "hosts": on_three_hosts}[way](user)
        user.run("docker stop $(docker ps --quiet --filter name=silo); docker rm --force $(docker ps --all --quiet)")
        user.on_plain_orleans(lambda: None)

    return on_engine(folder, act)


def on_engine(folder: Path, act: Callable[[User, Engine], None]) -> int:
    """Gives a user a Docker engine with the third parties' images. Returns the exit code."""
    for stale in ("user", "context"):
        shutil.rmtree(folder / stale, ignore_errors=True)
    (folder / "user").mkdir(parents=True)
    engine = Engine(f"{folder}/engine")
    user = User(folder / "user", engine.environment, f"/run/netns/{engine.namespace}")
    try:
        for address in (ADDRESS, *HOSTS):
            engine.run("ip", "address", "add", f"{address}/32", "dev", "lo")
        third_party = user.run(f"cd {PROJECT}; cat Dockerfile deploy/services.yml deploy/application/upkeep.yml "
                               "| grep -oE '[^ ]*(aspnet|postgres|etcd|openssl|docker):[^ ]+'")
        make(engine, f"{folder}/context", sorted(set(third_party.split())))
        act(user, engine)
        return 0
    except (AssertionError, OSError, RuntimeError) as failure:
        say(f"FAILED: {failure}")
        user.run("mkdir -p logs; for name in $(docker ps --all --format '{{.Names}}'); do docker logs --timestamps $name > logs/$name 2>&1; done")
        return 1
    finally:
        user.stop()
        user.run("docker ps --all --quiet | xargs -r docker rm --force; docker volume prune --force; docker network prune --force")
        engine.close()


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    if not 2 <= len(sys.argv) <= 4 or sys.argv[2:3] not in ([], ["machine"], ["hosts"]):
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory(prefix="own-application-") as temporary:
        sys.exit(main(Path(sys.argv[1]).resolve(), (sys.argv[2:3] or ["machine"])[0], Path((sys.argv[3:] or [temporary])[0]).resolve()))
