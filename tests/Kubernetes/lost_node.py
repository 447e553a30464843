"""Types what docs/reference/chart.md says about a lost node. The controllers are real; the node is only an object, as a dead one is."""
import json
import re

from cluster import Cluster, run
from credentials import page, render

POD = "shop-a-silo-0"


def check_lost_node(cluster: Cluster) -> list[str]:
    if not (command := re.search(r"^kubectl taint nodes NODE .*[^-\n]$", page(), re.M)):
        return ["docs/reference/chart.md does not say how to get the silos of a lost node back"]
    cluster.start("kube-controller-manager", f"--kubeconfig={cluster.kubeconfig}", "--leader-elect=false", "--secure-port=0",
                  "--controllers=statefulset,serviceaccount,podgc,taint-eviction-controller")
    create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "lost"}, "status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}})
    create(render(cluster, {})["silo"])
    cluster.until("the silo's pod is made", lambda: read("uid") != "")
    create({"apiVersion": "v1", "kind": "Binding", "metadata": {"name": POD}, "target": {"kind": "Node", "name": "lost"}})
    first = read("uid")
    # What eviction does after five minutes. No kubelet confirms it, so the pod keeps its name and is not replaced.
    run("kubectl", "delete", "pod", POD, "--wait=false")
    if (read("uid"), read("deletionTimestamp") != "") != (first, True):
        return ["the pod of a lost node was expected to stay, terminating"]
    run(*command[0].replace("NODE", "lost").split())
    cluster.until("the lost silo is replaced", lambda: read("uid") not in ("", first))
    return []


def create(item: dict) -> None:
    run("kubectl", "create", "--filename", "-", text=json.dumps(item))


def read(field: str) -> str:
    return run("kubectl", "get", "pod", POD, "--ignore-not-found", "--output", f"jsonpath={{.metadata.{field}}}")
