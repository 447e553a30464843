"""What each pod of the chart can read, given the secrets that deploy/make-secrets writes and the values of docs/reference/chart.md."""
import json
import os
import re
import subprocess
import tempfile

from cluster import Cluster, run

PROJECT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
CHART = f"{PROJECT}/deploy/helm/activeactive"

# Settings that name every file of a silo's folder that the chart does not name by itself.
NAMED = {
    "arbiter": {"authorityFile": "/secrets/arbiter.pem", "certificateFile": "/secrets/etcd.pem", "privateKeyFile": "/secrets/etcd.pem"},
    "sites": {"a": {"store": "store-a:6379,user=silo,passwordFile=/secrets/store-a-silo.password,authorityFile=/secrets/services.pem",
                    "hub": {"AuthorityFile": "/secrets/hubs.pem", "CertificateFile": "/secrets/hub.pem"}}},
    "gateway": {"settings": {"Operators__ClientSecretFile": "/secrets/console.secret", "Operators__Scopes": "openid profile groups"}},
}
# As the page had it for the released chart.
RELEASED = {"env": {"SQL_PASSWORD": {"secret": "stores", "key": "sql"}, "REDIS_PASSWORD": {"secret": "stores", "key": "redis"}},
            "secrets": {"more": ["shared"]}}
INDIRECT = {"env": {"REDIS_PASSWORD": {"secret": "stores", "key": "redis"}, "A_REDIS": "redis:6379,password=$(REDIS_PASSWORD)"},
            "sites": {site: {"store": "$(A_REDIS)"} for site in "ab"}}
SHARED = RELEASED | {"gateway": {"settings": {"Cache": "cache:6379,password=$(REDIS_PASSWORD)"}}}
OWN = {part: {"env": {f"OF_{part}": "x"}, "secrets": [f"of-{part}"]} for part in ("silo", "gateway", "groups")}


def page() -> str:
    with open(f"{PROJECT}/docs/reference/chart.md") as file:
        return file.read()


def render(cluster: Cluster, values: dict) -> dict[str, dict]:
    """The workloads of site a by component, from the page's values with these on top."""
    documented = cluster.write("documented.yaml", re.search(r"```yaml\n(.*?)```", page(), re.S)[1])
    objects = tempfile.mkdtemp(dir=cluster.folder)
    run("helm", "template", "shop", CHART, "--values", documented, "--values", cluster.write("more.json", json.dumps(values)), "--set", "site=a",
        "--output-dir", objects)
    made = run("kubectl", "apply", "--dry-run=server", "--validate=strict", "--output", "json", "--recursive", "--filename", objects)
    return {item["spec"]["template"]["metadata"]["labels"]["app.kubernetes.io/component"]: item
            for item in json.loads(made)["items"] if "template" in item["spec"]}


class Pod:
    def __init__(self, workload: dict, secrets: dict[str, list[str]]):
        spec = workload["spec"]["template"]["spec"]
        container = spec["containers"][0]
        self.env = {entry["name"] for entry in container["env"]}
        self.text = json.dumps([container["env"], container.get("args")])
        self.files: set[str] = set()
        for source in next(volume for volume in spec["volumes"] if volume["name"] == "secrets")["projected"]["sources"]:
            secret = source["secret"]
            self.files |= {item["path"] for item in secret["items"]} if "items" in secret else set(secrets.get(secret["name"], [secret["name"]]))

    def lacks(self) -> set[str]:
        """Files and variables that its settings name in vain."""
        return set(re.findall(r"/secrets/([-.\w]+)", self.text)) - self.files | set(re.findall(r"\$\((\w+)\)", self.text)) - self.env


def check_credentials(cluster: Cluster) -> list[str]:
    folder = cluster.folder
    subprocess.run(["sh", f"{PROJECT}/deploy/make-secrets", f"{folder}/authority", f"a={folder}/a"], check=True, stdout=subprocess.DEVNULL,
                   env={**os.environ, "SECURITY": "tls", "OPERATORS_CLIENT_SECRET": "of-the-console"})
    secrets = {"activeactive": os.listdir(f"{folder}/a/silo"), "activeactive-gateway": os.listdir(f"{folder}/a/gateway")}
    of_silos = set(secrets["activeactive"]) - set(secrets["activeactive-gateway"])
    problems = []
    for name, values in {
        "the page": {}, "named files": NAMED, "cert-manager": NAMED | {"certificate": {"issuer": {"name": "link"}}}, "released": RELEASED,
        "indirect": INDIRECT, "shared": SHARED, "own": OWN, "plain": {"tls": {"enabled": False}},
        "one secret": {"tls": {"gatewaySecret": "activeactive"}},
    }.items():
        try:
            pods = {part: Pod(workload, secrets) for part, workload in render(cluster, values).items()}
        except RuntimeError as refused:
            problems.append(f"{name}: {refused}")
            continue
        problems += [f"{name}: {part} lacks {sorted(pod.lacks())}" for part, pod in pods.items() if pod.lacks()]
        gateway = pods["gateway"]
        if leaked := gateway.files & of_silos | gateway.env & (set() if values is SHARED else {"REDIS_PASSWORD", "A_REDIS"}):
            problems.append(f"{name}: gateways get {sorted(leaked)}")
        if values is RELEASED and not all("shared" in pod.files for pod in pods.values()):
            problems.append(f"{name}: secrets.more is not in every pod")
        for part, wanted in {"silo": {"silo"}, "gateway": {"gateway"}, "groups": {"silo", "groups"}}.items() if values is OWN else []:
            got = [{other for other in OWN if f"OF_{other}" in pods[part].env}, {other for other in OWN if f"of-{other}" in pods[part].files}]
            if got != [wanted, wanted]:
                problems.append(f"{name}: {part} has the variables and secrets of {got}, not of {wanted}")
    return problems
