#!/usr/bin/env python3
"""Has a real API server check all that the chart makes, and tries values that cannot work. Takes a minute; cluster.py says what it needs."""
import glob
import os
import re
import sys

from cluster import Cluster, alone, run, say
from credentials import check_credentials
from lost_node import check_lost_node

HERE = os.path.dirname(os.path.abspath(__file__))
CHART = f"{HERE}/../../deploy/helm/activeactive"
PLAIN = ["--values", f"{HERE}/values/plain.yaml", "--set", "site=a"]

# Options on top of the plain values, and what the refusal has to say.
REFUSED = {
    "--set site=": "site: which of `sites` this release is, e.g. --set site=a",
    "--set site=c": "sites.c: the services of this release's site; defined sites: a, b",
    "--set site=A": "'A' does not match pattern",
    "--set sites.b.sql=": "sites.b.sql: connection string of the site's PostgreSQL",
    "--set sites.a.store=": "sites.a.store: connection string of the site's Redis",
    "--set-json sites.b.hub={}": "sites.b.hub: the site's Kafka or Event Hubs",
    "--set-json sites.b.siteLink=[]": "sites.b.siteLink: the site link address for silos of other sites",
    "--set sites.b.siteLink={http://b:8443}": "does not match pattern '^https:",
    "--set-json arbiter.endpoints=[]": "arbiter.endpoints: client addresses of all etcd members",
    "--set arbiter.endpoints={etcd:2379}": "does not match pattern '^https?:",
    "--set farSite.site=b": "farSite.endpoints: client addresses of all members of the far site's own etcd",
    "--set farSite.site=c,farSite.endpoints={http://far:2379}": "farSite.site: the one of `sites` that is in another city; defined sites: a, b",
    "--set farSite.endpoints={http://far:2379}": "farSite.site: the one of `sites`",
    "--set farSite.site=b,groups.createdBy=b": "groups.createdBy: a near site",
    "--set image.tag=": "image.tag: the tag you pushed them with",
    "--set silo.replica=3": "additional properties 'replica' not allowed",
    "--set silo.replicas=three": "got string, want integer",
    "--set silo.address=host": "value must be one of 'pod', 'node'",
    "--set-json sites.a.store={\"secret\":\"x\"}": "missing property 'key'",
}


def check_far_site() -> list[str]:
    """Every silo knows the far site, and the first near one creates the groups, on the near stores."""
    problems = []
    for site in "abc":
        made = run("helm", "template", "shop", CHART, *PLAIN, "--values", f"{HERE}/values/far-site.yaml", "--set", f"site={site}")
        found = (re.findall(r"--store=(\w+)=", made), re.findall(r'name: "?FarSite__(\w+)', made))
        wanted = (["b", "c"] if site == "b" else [], ["Endpoints__0", "Endpoints__1", "Endpoints__2", "Site"])
        if (found[0], sorted(found[1])) != wanted:
            problems.append(f"with a far site, site {site} should have the stores and settings {wanted}: {found}")
    return problems


def check_routes_per_pod() -> list[str]:
    """T9: both sites' gateways list a site's pods in the same order, and each address of the other site leads to one pod."""
    values = [*PLAIN, "--values", f"{HERE}/values/front-end.yaml", "--set", "front.replicas=3"]
    made = run("helm", "template", "shop", CHART, *values)
    found = (re.findall(r'Gateway__Application__\w"?\s+value: "(.*)"', made),
             re.findall(r"name: (shop-a-routes\S*)(?:\n(?!---).*)*pod-name: (\S+)", made))
    wanted = ([",".join(f"https://shop-a-front-{pod}.shop-a-front:8080" for pod in range(3)),
               "https://routes-b.example:8080,https://routes-b-1.example:8080,https://routes-b-2.example:8080"],
              [("shop-a-routes", "shop-a-front-0"), ("shop-a-routes-1", "shop-a-front-1"), ("shop-a-routes-2", "shop-a-front-2")])
    return [] if found == wanted else [f"with routesPerPod, the servers and services should be {wanted}: {found}"]


def main(folder: str) -> int:
    cluster = Cluster(folder)
    run("kubectl", "create", "--filename", f"{HERE}/resources.yaml")
    cluster.until("the API server knows the kinds of operators", lambda: "podmonitors" in run("kubectl", "api-resources"))
    problems = []
    for path in sorted(glob.glob(f"{HERE}/values/*.yaml")):
        for site in ("a", "b", "c") if path.endswith(("three-sites.yaml", "far-site.yaml")) else ("a", "b"):
            values, objects = [*PLAIN, "--values", path, "--set", f"site={site}"], f"{folder}/objects/{os.path.basename(path)}/{site}"
            try:
                run("helm", "lint", "--strict", CHART, *values)
                run("helm", "template", "shop", CHART, *values, "--output-dir", objects)
                answer = run("kubectl", "apply", "--dry-run=server", "--validate=strict", "--recursive", "--filename", objects)
                say(f"{os.path.basename(path)}, site {site}: {answer.count('created')} objects are right")
            except RuntimeError as refused:
                problems.append(str(refused))
    for options, wanted in REFUSED.items():
        if wanted not in (answer := run("helm", "template", "shop", CHART, *PLAIN, *options.split(" ", 1), check=False)):
            problems.append(f"{options} should be refused with \"{wanted}\": {answer}")
    say(f"{len(REFUSED)} mistakes were tried")
    problems += check_far_site()
    problems += check_routes_per_pod()
    problems += check_credentials(cluster)
    say("each pod's files and variables were compared with its settings")
    problems += check_lost_node(cluster)
    say("a node was lost")
    for problem in problems:
        say(f"WRONG: {problem}")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(alone(main, "kube-controller-manager"))
