#!/usr/bin/env python3
"""Takes a plain Orleans application to a real Kubernetes node and back out, as docs/run/kubernetes.md says (cluster.py says what that needs).

  own_application.py PACKED [FOLDER]   as root; PACKED has what 'dotnet pack -c Release' made; FOLDER keeps the application and the logs

Under load it gets a new release and passes the site-loss drill; then it is exported. Both sites are namespaces of one cluster. There is no
registry and no load balancer, so the node gets its images as files, and names lead to the services' own addresses.
Exit code 0: no call failed outside the drill, and in the end plain Orleans has every acknowledged write.
"""
import json
import os
import re
import shutil
import sys
import tempfile
from pathlib import Path

from cluster import ADDRESS, Cluster, alone, run
from images import write_images
from stores import start_arbiter, start_sql

sys.path.append(str(Path(__file__).resolve().parents[1] / "OwnApplication"))
from user import SMALL, User, say, until  # noqa: E402

PAGE = "run/kubernetes.md"
REGISTRY = "registry.example/orders"
PROGRAMS = {"silo": ("Silo", "Orders"), "front": ("Front", "Front"), "gateway": ("Gateway", "Gateway"), "operator": ("Operator", "Operator")}
NAMES = {"link": "site-link", "routes": "routes", "admin": "admin"}
LEASE_SECONDS = 5


def values() -> dict:
    """The three of the page, and what one small node without TLS to its servers needs."""
    small, inner = {"requests": {"cpu": "10m", "memory": "128Mi"}}, {"service": {"spec": {"type": "ClusterIP"}}}
    return {
        "sites": {site: {"sql": f"Host={ADDRESS};Database={site};Username=postgres;Gss Encryption Mode=Disable;Password=sql-secret"} for site in "ab"},
        "arbiter": {"endpoints": [f"http://{ADDRESS}:12379"]},
        "tls": {"allowPlainText": "Membership,Clusters,Store,Arbiter"},
        "application": {"routes": inner},
        "silo": {"resources": small, "siteLink": inner, "settings": {f"ActiveActive__{key}": value for key, value in SMALL.items()}},
        "front": {"resources": small, "replicas": 1},
        "gateway": {"resources": small, "replicas": 1, "admin": inner, "storage": {"size": ""}},
    }


def write_release(user: User, command: str) -> str:
    """Returns an archive with the images that 'deploy/update' would push."""
    print(user.type(PAGE, command))
    hidden, archive = user.folder / "deploy/.activeactive", f"{user.folder}/images.tar"
    tag = re.search("TAG=(.*)", (hidden / "variables").read_text())[1]
    # 'update' adds a checksum of the images' layers, and what stands in for Docker here names none.
    tag += "-" + user.run("echo | cksum").split()[0]
    write_images(archive, {f"{REGISTRY}/orders-{image}": (f"{hidden}/programs/{folder}", program) for image, (folder, program) in PROGRAMS.items()}, [tag])
    return archive


def address_of(site: str, service: str) -> str:
    return run("kubectl", "get", "service", f"orders-{site}-{service}", "--namespace", f"site-{site}", "-o", "jsonpath={.spec.clusterIP}")


def install(user: User, cluster: Cluster) -> None:
    images = write_release(user, "activeactive deploy Orders/Orders.csproj --front-end Front/Front.csproj --domain orders.example "
                                 f"--kubernetes {REGISTRY}")
    user.run("activeactive deploy --silos 2")
    (user.folder / "deploy/values.yaml").write_text(json.dumps(values()))
    (user.folder / "deploy/.env").write_text("CONTEXT_A=it\nCONTEXT_B=it\nNAMESPACE_A=site-a\nNAMESPACE_B=site-b\n")
    (user.folder / "tools/docker").symlink_to(shutil.which("true"))
    cluster.start_node(images, {f"{name}-{site}.orders.example": f"orders-{site}-{service}.site-{site}" for site in "ab" for name, service in NAMES.items()})
    for site in "ab":
        run("kubectl", "create", "namespace", f"site-{site}")
        run("kubectl", "label", "namespace", f"site-{site}", "pod-security.kubernetes.io/enforce=restricted")
    user.type(PAGE, "deploy/update")
    consoles = "".join(f"{address_of(site, 'admin')} admin-{site}.orders.example\n" for site in "ab")
    run("mount", "--bind", cluster.write("hosts", f"127.0.0.1 localhost\n{address_of('a', 'gateway')} orders.example\n{consoles}"), "/etc/hosts")
    user.callers.go_to([(address_of(site, "gateway"), 443) for site in "ab"], f"{user.folder}/deploy/secrets/a/client/services.pem")


def lose_site_b(user: User) -> None:
    """Silos that die hand nothing over, so their state waits for their leases. Those were renewed less than half a lease ago."""
    print(report := user.type(PAGE, "deploy/activeactive drill run site-loss --site b"))
    pause = max(float(seconds) for seconds in re.findall(r"longest pause of strong writes\D*([\d.]+) s", report))
    assert pause > LEASE_SECONDS / 2, f"after {pause} s the state was served: the silos were not killed"


def export(user: User) -> None:
    """The pods can be reached from here, under names that their certificates have."""
    with open("/etc/hosts", "a") as hosts:
        for site in "ab":
            pod = run("kubectl", "get", "pod", f"orders-{site}-silo-0", "--namespace", f"site-{site}", "-o", "jsonpath={.status.podIP}")
            hosts.write(f"{pod} silo-{site}-1\n")
    print(user.run("deploy/activeactive export --silo https://silo-a-1:8081,https://silo-b-1:8081"))


def main(folder: str) -> int:
    cluster = Cluster(folder)
    user = User(Path(os.environ["APPLICATION_FOLDER"]), dict(os.environ), None)
    try:
        start_arbiter(cluster)
        start_sql(cluster)
        user.start_database()
        user.on_plain_orleans(user.callers.change_each)
        install(user, cluster)
        user.expect("release 1 in EUR")
        user.edit("Orders/Grains.cs", "release 1", "release 2")
        run("ctr", "--namespace", "k8s.io", "images", "import", write_release(user, "activeactive deploy"))
        user.under_load("it gets a new release", lambda: user.type(PAGE, "deploy/update"))
        user.expect("release 2 in EUR")
        until("site b has state to lose", lambda: user.type(PAGE, "deploy/activeactive ownership move --back"))
        until("all is well", lambda: user.type(PAGE, "deploy/activeactive doctor"))
        user.under_load("the drill", lambda: lose_site_b(user), may_fail=True)
        user.expect("release 2 in EUR")
        export(user)
        for site in "ab":
            run("helm", "uninstall", "orders", "--namespace", f"site-{site}", "--wait", "--cascade", "foreground")
        user.on_plain_orleans(lambda: None)
        return 0
    except (AssertionError, OSError, RuntimeError) as failure:
        say(f"FAILED: {failure}\n{run('kubectl', 'get', 'pods', '--all-namespaces', check=False)}")
        shutil.copytree(f"{folder}/machine/var/log", user.folder / "logs", ignore_dangling_symlinks=True)
        return 1
    finally:
        user.stop()


if __name__ == "__main__":
    if not 2 <= len(sys.argv) <= 3:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory(prefix="own-application-") as temporary:
        # Before the cluster's namespaces, which have no way to a registry of packages.
        if "APPLICATION_FOLDER" not in os.environ:
            (own := Path((sys.argv[2:] or [temporary])[0]).resolve() / "user").mkdir(parents=True)
            User(own, dict(os.environ), None).prepare(Path(sys.argv[1]).resolve())
            os.environ["APPLICATION_FOLDER"] = str(own)
        sys.exit(alone(main, "containerd", "runc", "iptables", "coredns", "initdb"))
