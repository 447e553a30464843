#!/usr/bin/env python3
"""Installs both sites in a real cluster of one node, and does with them what operators do (cluster.py says what that needs).

  run.py [FOLDER]   as root, after 'dotnet build -c Release'; FOLDER gets the logs when something fails

Shops through both gateways, replaces every silo and gateway under load, loses a silo, and uninstalls it all. Exit code 0: no call failed, and nothing
was lost or left.
"""
import json
import os
import shutil
import subprocess
import sys
import threading
import time

from cluster import ADDRESS, Cluster, alone, run, say
from images import write_images
from stores import start_stores

PROJECT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
CHART = f"{PROJECT}/deploy/helm/activeactive"
KEY = "a-key-for-this-test-alone"
SITES = ("a", "b")
# Fixed, because the gateways' certificates name them.
ADDRESSES = {("a", "gateway"): "10.96.0.21", ("a", "admin"): "10.96.0.22", ("b", "gateway"): "10.96.0.23", ("b", "admin"): "10.96.0.24"}


def publish(folder: str) -> str:
    """Images of what was built, in two versions for an update."""
    programs = {program: f"{folder}/programs/{program}" for program in ("Silo", "Gateway", "Operator")}
    for program, published in programs.items():
        run("dotnet", "publish", f"{PROJECT}/src/{program}", "-c", "Release", "--no-build", "-o", published, "-v", "quiet")
    write_images(f"{folder}/images.tar", {f"test.example/activeactive-{name.lower()}": (path, name) for name, path in programs.items()}, ["1", "2"])
    return f"{folder}/images.tar"


def values() -> dict:
    """One file for both sites, as docs/reference/chart.md has it. The clusters of both are one here, so that services of the other site have names."""
    small = {"requests": {"cpu": "10m", "memory": "128Mi"}}
    return {
        "sites": {site: {
            "sql": f"Host={ADDRESS};Database={site};Username=postgres;Gss Encryption Mode=Disable;Password=$(SQL_PASSWORD)",
            "store": {"secret": "stores", "key": site},
            "hub": {"BootstrapServers": f"{ADDRESS}:{port}"},
            "siteLink": [f"https://shop-{site}-site-link.site-{site}:8443"],
            "admin": f"https://shop-{site}-admin.site-{site}:8090",
        } for site, port in (("a", 9001), ("b", 9002))},
        "arbiter": {"endpoints": [f"http://{ADDRESS}:12379"]},
        "tls": {"enabled": True, "allowPlainText": "Membership,Clusters,Store,Arbiter,Replication"},
        "env": {"SQL_PASSWORD": {"secret": "stores", "key": "sql"}},
        "image": {"registry": "test.example", "tag": "1"},
        "silo": {"resources": small, "settings": {"Silo__RememberedPlaces": 100000}},
        "gateway": {"resources": small, "storage": {"className": "of-this-node"}},
    }


class Shop:
    def __init__(self, cluster: Cluster):
        self.cluster = cluster
        self.values = cluster.write("values.json", json.dumps(values()))
        self.key = cluster.write("admin.key", KEY)

    def prepare(self) -> None:
        """What has to be there before an installation: a namespace with secrets, and volumes."""
        folder = self.cluster.folder
        secrets = {site: f"{folder}/secrets-{site}" for site in SITES}
        subprocess.run(["sh", f"{PROJECT}/deploy/make-secrets", f"{folder}/authority", *(f"{site}={path}" for site, path in secrets.items())],
                       check=True, env={**os.environ, "ADMIN_KEY": KEY, "SECURITY": "tls", "GATEWAY_NAMES": ",".join(ADDRESSES.values())}, stdout=subprocess.DEVNULL)
        for site in SITES:
            run("kubectl", "create", "namespace", f"site-{site}")
            run("kubectl", "label", "namespace", f"site-{site}", "pod-security.kubernetes.io/enforce=restricted")
            secret = ["kubectl", "create", "secret", "generic", "--namespace", f"site-{site}"]
            run(*secret, "activeactive", f"--from-file={secrets[site]}/silo")
            run(*secret, "activeactive-gateway", f"--from-file={secrets[site]}/gateway")
            run(*secret, "stores", "--from-literal=sql=sql-secret", f"--from-literal=a={ADDRESS}:6001,password=store-secret",
                f"--from-literal=b={ADDRESS}:6002,password=store-secret")
        for number in range(4):
            os.makedirs(f"{folder}/volumes/{number}")
            os.chmod(f"{folder}/volumes/{number}", 0o777)
            run("kubectl", "create", "--filename", "-", text=json.dumps({
                "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"volume-{number}"},
                "spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "of-this-node",
                         "hostPath": {"path": f"{folder}/volumes/{number}"}}}))

    def helm(self, verb: str, site: str, *more: str) -> None:
        run("helm", verb, "shop", CHART, "--namespace", f"site-{site}", "--values", self.values, "--set", f"site={site}", "--wait", "--timeout", "10m",
            "--set", f"gateway.service.spec.clusterIP={ADDRESSES[site, 'gateway']}",
            "--set", f"gateway.admin.service.spec.clusterIP={ADDRESSES[site, 'admin']}", *more)

    def address(self, site: str, service: str) -> str:
        ip, port = run("kubectl", "get", "service", f"shop-{site}-{service}", "--namespace", f"site-{site}", "-o",
                       "jsonpath={.spec.clusterIP} {.spec.ports[0].port}").split()
        return f"https://{ip}:{port}"

    def client(self, *arguments: str, sites: str = "ab") -> str:
        """Runs the client, which tries the gateways of these sites in this order."""
        gateways, admins = (",".join(self.address(site, service) for site in sites) for service in ("gateway", "admin"))
        return run("dotnet", f"{PROJECT}/artifacts/bin/Client/release/Client.dll", "--key-file", self.key, "--gateway", gateways, "--admin", admins,
                   "--authority", f"{self.cluster.folder}/authority/services.pem", "--token-file", f"{self.cluster.folder}/authority/staff.key", *arguments)

    def until(self, text: str, *arguments: str, sites: str) -> None:
        """What one site acknowledged is at the other a moment later."""
        told = []

        def holds() -> bool:
            try:
                told[:] = [self.client(*arguments, sites=sites)]
            except RuntimeError as refused:
                told[:] = [str(refused)]
            return text in told[0]

        self.cluster.until(f"'{' '.join(arguments)}' at site {sites} says '{text}'", holds)

    def load_while(self, site: str, act) -> None:
        """Shoppers at the gateways of a site until something is done there. Each call has to succeed, and all that was acknowledged to be there."""
        failures = []

        def do() -> None:
            try:
                act()
            except RuntimeError as failure:
                failures.append(failure)

        doing = threading.Thread(target=do)
        doing.start()
        begun = failed = 0
        while doing.is_alive():
            summary = json.loads(self.client("--json", "--timeout", "30", "load", "--rate", "20", "--duration", "20", "--sites", "a,b", sites=site))
            begun, failed = begun + summary["begun"], failed + summary["failed"]
            if summary["failed"] or not summary["verification"]["holds"]:
                failures.append(RuntimeError(f"calls failed or were lost: {json.dumps(summary)}"))
        say(f"{begun} calls, {failed} failed")
        if failures:
            raise failures[0]

    def restart(self, site: str) -> None:
        for kind in ("silo", "gateway"):
            run("kubectl", "rollout", "restart", f"statefulset/shop-{site}-{kind}", "--namespace", f"site-{site}")
            run("kubectl", "rollout", "status", f"statefulset/shop-{site}-{kind}", "--namespace", f"site-{site}")

    def lose(self, pod: str, site: str) -> None:
        run("kubectl", "delete", "pod", pod, "--namespace", f"site-{site}")
        run("kubectl", "rollout", "status", "statefulset/shop-a-silo", "--namespace", f"site-{site}")

    def uninstall(self) -> None:
        """Only what was there before stays, and the gateways' audit logs."""
        for site in SITES:
            run("helm", "uninstall", "shop", "--namespace", f"site-{site}")
        for site in SITES:
            self.cluster.until(f"only secrets are left in site {site}", lambda: sorted(run(
                "kubectl", "get", "all,poddisruptionbudgets,secrets", "--namespace", f"site-{site}", "--output", "name").split()
            ) == ["secret/activeactive", "secret/activeactive-gateway", "secret/stores"])


def step(text: str, act) -> None:
    began = time.monotonic()
    act()
    say(f"{text}: {time.monotonic() - began:.0f} s")


def main(folder: str) -> int:
    try:
        cluster = Cluster(folder)
        start_stores(cluster)
        images = publish(folder)
        step("the node runs", lambda: cluster.start_node(images))
        shop = Shop(cluster)
        shop.prepare()
        for site in SITES:
            step(f"site {site} is installed", lambda: shop.helm("install", site))
        shop.client("shop", "put-product", "tea", "Green tea", "4.50")
        shop.client("shop", "stock", "tea", "--set", "10")
        shop.until("Green tea", "shop", "browse", "tea", sites="b")
        shop.client("shop", "add", "ann", "tea", "2", sites="b")
        shop.until("tea", "shop", "cart", "ann", sites="a")
        shop.client("shop", "checkout", "ann", sites="a")
        step("site a has the next version", lambda: shop.load_while("a", lambda: shop.helm("upgrade", "a", "--set", "image.tag=2")))
        step("site b is started anew", lambda: shop.load_while("b", lambda: shop.restart("b")))
        step("a silo is lost and comes back", lambda: shop.load_while("a", lambda: shop.lose("shop-a-silo-1", "a")))
        shop.until("identical", "verify", sites="ab")
        step("nothing is left", shop.uninstall)
        return 0
    except (RuntimeError, TimeoutError) as failure:
        say(str(failure))
        if len(sys.argv) > 1:
            shutil.copytree(folder, sys.argv[1], dirs_exist_ok=True, ignore=lambda _, names: [n for n in names if not n.endswith((".log", "logs"))])
        return 1


if __name__ == "__main__":
    sys.exit(alone(main, "containerd", "runc", "iptables", "coredns", "redis-server", "initdb"))
