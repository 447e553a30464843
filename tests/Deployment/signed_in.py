#!/usr/bin/env python3
"""T7 to T9: two users of an ordinary web application, in Chromium and at different sites, go through a release, a killed server and a lost site.

It runs as root, on the deployment that 'activeactive deploy' writes for three hosts, after 'npm ci --prefix tests/SignedIn'.
Exit code 0: they stayed signed in with their sessions, forms from before were accepted, and live updates resumed by themselves.
It prints how long those took, which depends on the machine.
"""
import argparse
import json
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from own_application import HOSTS, PAGE, on_engine, use_three_hosts
from user import PROJECT, SMALL, User, say

HERE = PROJECT / "tests/SignedIn"


class Browsers:
    """tests/SignedIn/users.mjs."""

    def __init__(self, user: User, channels: list[str]):
        command = [*user.inside, "node", f"{HERE}/users.mjs", *(f"{host}:18080" for host in HOSTS[:2]), *channels]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def ask(self, order: str) -> dict:
        print(order, file=self.process.stdin, flush=True)
        assert (line := self.process.stdout.readline()), "the browsers have ended"
        return json.loads(line)

    def close(self) -> None:
        self.process.terminate()
        self.process.wait()


def move_in(user: User, feed: Path, backplane: list[str] | None) -> None:
    """The sample's patch is all that the application changes."""
    shutil.copytree(PROJECT / "samples/Desk", user.folder / "Desk", ignore=shutil.ignore_patterns("bin", "obj"))
    user.run(f"git apply --directory=Desk {PROJECT}/samples/move-in.patch", inside=False)
    shutil.copy(HERE / "node_modules/@microsoft/signalr/dist/browser/signalr.min.js", user.folder / "Desk/wwwroot")
    user.use_feed(feed)
    if backplane:
        project, statements = backplane
        user.edit("Desk/Desk.csproj", "</Project>", f'<ItemGroup><ProjectReference Include="{Path(project).resolve()}" /></ItemGroup>'
                  "<PropertyGroup><DefineConstants>BACKPLANE</DefineConstants></PropertyGroup></Project>")
        user.edit("Desk/Program.cs", "AsDefault();", f"AsDefault(); {statements}")
    user.run("dotnet tool install activeactive --tool-path tools; dotnet add Desk package ActiveActive.Orleans", inside=False)


def deploy(user: User) -> None:
    use_three_hosts(user)
    # Each container's interface would get an address, and Chromium drops all its connections when the machine's addresses change.
    user.run("echo 1 > /proc/sys/net/ipv6/conf/default/disable_ipv6")
    print(user.run(f"activeactive deploy Desk/Desk.csproj --domain desk.example --hosts {','.join(HOSTS)}", inside=False))
    with open(user.folder / "deploy/settings/silo.env", "a") as settings:
        settings.writelines(f"ActiveActive__{key}={value}\n" for key, value in SMALL.items())
    user.type(PAGE, "deploy/update")


def go_through(browsers: Browsers, fault: str, act: Callable[[dict], object], release: str, may_fail: bool = True) -> list[str]:
    """Returns what should not have happened. may_fail: whether a page that is under way may."""
    where = browsers.ask("begin")
    say(f"before {fault}: {where}")
    problems = [] if [one["site"] for one in where.values()] == ["a", "b"] else [f"before {fault}, the users are not in both sites"]
    act(where)
    for name, seen in browsers.ask("end").items():
        say(f"{name}, in {fault}: {seen}")
        if ((seen["release"], seen["form"], seen["blazor"]) != (release, "accepted", "interactive") or seen["wrongPages"]
                or seen["silent"] or len(seen["failedPages"]) > may_fail):
            problems.append(f"{name} has noticed {fault}: {seen}")
    return problems


def judge(user: User, channels: list[str]) -> None:
    user.edit("Desk/Forms.cs", "release 1", "release 2")
    user.type(PAGE, "activeactive deploy")
    browsers = Browsers(user, channels)
    try:
        problems = go_through(browsers, "a release", lambda _: user.type(PAGE, "deploy/update"), "release 2", may_fail=False)
        problems += go_through(browsers, "the kill of ann's server", lambda where: user.run(f"docker kill {where['ann']['server']}"), "release 2")
        user.type(PAGE, "deploy/update")
        site_b = user.run(f"cd hosts/{HOSTS[1]}/activeactive/desk && docker compose ps --quiet").split()
        problems += go_through(browsers, "the loss of bob's site", lambda _: user.run(f"docker kill {' '.join(site_b)}"), "release 2")
    finally:
        browsers.close()
    assert not problems, "\n".join(problems)


def main(options: argparse.Namespace, folder: Path) -> int:
    def act(user: User, _: object) -> None:
        move_in(user, options.packed.resolve(), options.backplane)
        deploy(user)
        judge(user, ["stream", "blazor", *(["group", "user"] if options.backplane else [])])

    return on_engine(folder, act)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("packed", type=Path, help="has what 'dotnet pack -c Release' made")
    parser.add_argument("folder", type=Path, nargs="?", help="keeps images and logs")
    parser.add_argument("--backplane", nargs=2, metavar=("PROJECT", "STATEMENTS"),
                        help="also send to a group and a user, with this SignalR backplane, which these statements add to 'silo'")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="signed-in-") as temporary:
        sys.exit(main(arguments, (arguments.folder or Path(temporary)).resolve()))
