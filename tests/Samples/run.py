#!/usr/bin/env python3
"""Does what samples/README.md says: a user signs in at site a, the site is lost, and site b has the user's basket and count.

It binds to loopback, and needs no root. Exit code 0: every page had what the README promises.
"""
import re
import shlex
import signal
import subprocess
import tempfile
import urllib.parse
import urllib.request
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[2]
TIMEOUT = 120


class Browser:
    """Keeps its cookies, which both sites get: they differ only in their ports."""

    def __init__(self) -> None:
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())

    def open(self, address: str, form: dict[str, str] | None = None) -> str:
        with self.opener.open(address, form and urllib.parse.urlencode(form).encode(), TIMEOUT) as response:
            return response.read().decode()

    def send(self, site: str, page: str, text: str) -> str:
        """Fills in the page's form."""
        action, name, token = re.search(r'action="(.*?)".*?name="(.*?)" value="(.*?)"', page, re.S).groups()
        return self.open(site + action, {name: token, "text": text})


def pages_of(launcher: subprocess.Popen[str]) -> list[str]:
    """Each site's address, once the world is ready."""
    sites = []
    for line in launcher.stdout:
        print(line, end="", flush=True)
        sites += re.findall(r"your pages (\S+)", line)
        if "Ctrl-C stops everything" in line:
            return sites
    raise AssertionError(f"samples/run ended with {launcher.wait()} before the sites were ready")


def expect(browser: Browser, site: str, basket: list[str]) -> None:
    page, count = browser.open(site), browser.open(f"{site}/count/ann")
    assert f"<h1>ann has {' '.join(basket)}</h1>" in page, f"{site} should show {basket}: {page}"
    assert count == str(len(basket)), f"{site} should count {len(basket)}: {count}"


def visit(site_a: str, site_b: str, world: str) -> None:
    browser = Browser()
    page = browser.send(site_a, browser.open(site_a), "ann")
    page = browser.send(site_a, page, "tea")
    expect(browser, site_b, ["tea"])

    kill = re.search(r"\./activeactive kill .*", (PROJECT / "samples/README.md").read_text())[0]
    subprocess.run([world if word == ".world-desk" else word for word in shlex.split(kill)], cwd=PROJECT, check=True)
    expect(browser, site_b, ["tea"])
    browser.send(site_b, page, "milk")
    expect(browser, site_b, ["tea", "milk"])


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="sample-") as world:
        launcher = subprocess.Popen([PROJECT / "samples/run", "--data", world], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        try:
            visit(*pages_of(launcher), world)
        finally:
            launcher.send_signal(signal.SIGTERM)
            print(launcher.communicate()[0], end="")
        assert launcher.returncode == 0, f"the launcher ended with {launcher.returncode}"


if __name__ == "__main__":
    main()
