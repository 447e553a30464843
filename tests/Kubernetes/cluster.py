"""A Kubernetes cluster of one node that nobody else can reach or notices: it has namespaces of its own, and ends with the process that made them.

Real etcd, kube-apiserver, controllers, scheduler, kubelet, kube-proxy and containerd, and CoreDNS for names. Needs root, and on PATH:

  micromamba create -p DIR -c conda-forge kubernetes-server kubernetes-client kubernetes-helm coredns cni-plugins     (DIR/bin)
  apt-get install etcd-server containerd runc iptables openssl tini
"""
import glob
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

ADDRESS = "10.10.0.1"
CGROUPS = ["/sys/fs/cgroup"] if os.path.exists("/sys/fs/cgroup/cgroup.procs") else [
    os.path.dirname(path) for path in glob.glob("/sys/fs/cgroup/*/cgroup.procs")]


def alone(main: Callable[[str], int], *programs: str) -> int:
    """Runs main(folder) in namespaces of its own, with a new folder and control group, and removes all of them when it ends."""
    if folder := os.environ.get("CLUSTER_FOLDER"):
        return main(folder)
    if missing := [program for program in ("kube-apiserver", "kubectl", "helm", "etcd", "tini", *programs) if shutil.which(program) is None]:
        sys.exit(f"not on PATH: {', '.join(missing)}\n{__doc__}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with tempfile.TemporaryDirectory(prefix="cluster-") as folder:
        try:
            return subprocess.run(
                ["unshare", "--net", "--mount", "--pid", "--ipc", "--uts", "--fork", "--kill-child", "--mount-proc", "tini", "--", sys.executable,
                 *sys.argv], env={**os.environ, "CLUSTER_FOLDER": folder, "KUBECACHEDIR": f"{folder}/cache"}).returncode
        finally:
            for root in CGROUPS:
                for group, _, _ in os.walk(root + group_of(folder), topdown=False):
                    remove_group(group)


def group_of(folder: str) -> str:
    return f"/{os.path.basename(folder)}"


def remove_group(path: str) -> None:
    """Its processes have been killed, and are gone a moment later."""
    began = time.monotonic()
    while True:
        try:
            return os.rmdir(path)
        except OSError:
            if time.monotonic() - began > 60:
                raise
            time.sleep(0.1)


def say(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, flush=True)


def run(*command: str, text: str | None = None, check: bool = True) -> str:
    """Runs a command to its end; an error tells what it said."""
    done = subprocess.run(command, input=text, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if check and done.returncode != 0:
        raise RuntimeError(f"{' '.join(command)} ended with {done.returncode}:\n{done.stdout.strip()}")
    return done.stdout


class Cluster:
    """An API server; with start_node(), also a node that runs pods."""

    def __init__(self, folder: str):
        """folder: for data and logs."""
        self.folder = folder
        self.processes: dict[str, subprocess.Popen] = {}
        for command in ("link set lo up", "link add eth0 type veth peer name eth1", "link set eth1 up", "link set eth0 up",
                        f"addr add {ADDRESS}/24 dev eth0", "route add default dev eth0"):
            run("ip", *command.split())
        os.environ["KUBECONFIG"] = self.kubeconfig = self.write("kubeconfig", KUBECONFIG)
        run("openssl", "genrsa", "-out", f"{folder}/accounts.key", "2048")
        self.start("etcd", "--data-dir", f"{folder}/etcd", "--unsafe-no-fsync", "--log-level", "warn")
        self.start("kube-apiserver", "--etcd-servers", "http://127.0.0.1:2379", "--cert-dir", f"{folder}/certificates", "--allow-privileged",
                   "--advertise-address", ADDRESS, "--service-cluster-ip-range", "10.96.0.0/16", "--kubelet-preferred-address-types", "InternalIP",
                   "--token-auth-file", self.write("tokens", "whoever-is-in-here,operator,1,system:masters\n"),
                   "--service-account-issuer", "https://kubernetes.default.svc", "--service-account-key-file", f"{folder}/accounts.key",
                   "--service-account-signing-key-file", f"{folder}/accounts.key")
        self.until("the API server answers", lambda: run("kubectl", "get", "--raw", "/readyz", check=False) == "ok")

    def write(self, name: str, text: str) -> str:
        path = f"{self.folder}/{name}"
        with open(path, "w") as file:
            file.write(text)
        return path

    def start(self, program: str, *arguments: str, name: str = "", **options) -> None:
        """Starts a program that runs as long as the cluster; its output goes to the log of its name."""
        name = name or program
        with open(f"{self.folder}/{name}.log", "ab") as log:
            self.processes[name] = subprocess.Popen([program, *arguments], stdin=subprocess.DEVNULL, stdout=log, stderr=log, **options)

    def until(self, wanted: str, holds: Callable[[], bool], seconds: float = 600) -> None:
        """Waits for what comes by itself, as long as every program of the cluster runs."""
        began = time.monotonic()
        while not holds():
            for name, process in self.processes.items():
                if process.poll() is not None:
                    raise RuntimeError(f"{name} ended with {process.returncode}: {run('tail', '-n', '5', f'{self.folder}/{name}.log')}")
            if time.monotonic() - began > seconds:
                raise TimeoutError(f"not within {seconds:.0f} s: {wanted}")
            time.sleep(0.2)

    def start_node(self, images: str, names: dict[str, str] | None = None) -> None:
        """images: an archive as 'docker save' writes it. The one named 'pause' holds the namespaces of a pod. names: more for SERVICE.NAMESPACE."""
        self._prepare_machine()
        config = f"--kubeconfig={self.kubeconfig}"
        self.start("kube-controller-manager", config, f"--service-account-private-key-file={self.folder}/accounts.key", "--leader-elect=false")
        self.start("kube-scheduler", config, "--leader-elect=false")
        self.start("containerd", "--config", self.write("containerd.toml", CONTAINERD.replace("CNI", cni_folder())))
        self.until("containerd answers", lambda: "Server" in run("ctr", "version", check=False))
        run("ctr", "--namespace", "k8s.io", "images", "import", images)
        self.start("kubelet", config, f"--node-ip={ADDRESS}", "--config", self.write("kubelet.json", json.dumps(
            KUBELET | {"cgroupRoot": group_of(self.folder), "volumePluginDir": f"{self.folder}/plugins"})))
        self.start("kube-proxy", config, "--hostname-override=node", "--oom-score-adj=0", "--conntrack-max-per-core=0",
                   "--conntrack-tcp-timeout-established=0s", "--conntrack-tcp-timeout-close-wait=0s")
        rules = "".join(f"  rewrite name exact {name} {service}.svc.cluster.local\n" for name, service in (names or {}).items())
        self.start("coredns", "-conf", self.write("Corefile", COREFILE.replace("KUBECONFIG", self.kubeconfig).replace("RULES", rules)))
        self.until("the node is ready", lambda: run(
            "kubectl", "get", "nodes", "-o", "jsonpath={.items[*].status.conditions[?(@.type=='Ready')].status}", check=False) == "True")

    def _prepare_machine(self) -> None:
        """What these programs keep at fixed places goes to the cluster's folder, and pods to its control group."""
        run("mount", "--make-rshared", "/")
        for place in ("/run", "/var/lib/kubelet", "/var/lib/containerd", "/var/lib/cni", "/var/log", "/etc/cni/net.d"):
            os.makedirs(f"{self.folder}/machine{place}")
            os.makedirs(place, exist_ok=True)
            run("mount", "--bind", f"{self.folder}/machine{place}", place)
        self.write("machine/etc/cni/net.d/10-pods.conflist", json.dumps(PODS))
        for root in CGROUPS:
            group = root + group_of(self.folder)
            os.mkdir(group)
            for setting in ("cpuset.cpus", "cpuset.mems"):
                if os.path.exists(f"{group}/{setting}"):
                    with open(f"{root}/{setting}") as above, open(f"{group}/{setting}", "w") as own:
                        own.write(above.read())
            # Ten programs, which would otherwise get as much of a busy machine as one.
            for setting, share in (("cpu.shares", 10240), ("cpu.weight", 1000)):
                if os.path.exists(f"{group}/{setting}"):
                    with open(f"{group}/{setting}", "w") as own:
                        own.write(str(share))


def cni_folder() -> str:
    """Debian and conda-forge have the plugins in different places."""
    beside = os.path.dirname(os.path.dirname(shutil.which("coredns") or ""))
    return next(folder for folder in (f"{beside}/lib/cni", "/usr/lib/cni", "/opt/cni/bin") if os.path.exists(f"{folder}/ptp"))


KUBECONFIG = json.dumps({
    "apiVersion": "v1", "kind": "Config", "current-context": "it", "contexts": [{"name": "it", "context": {"cluster": "it", "user": "it"}}],
    "clusters": [{"name": "it", "cluster": {"server": f"https://{ADDRESS}:6443", "insecure-skip-tls-verify": True}}],
    "users": [{"name": "it", "user": {"token": "whoever-is-in-here"}}]})

# The machine may not let anybody have better chances than others when memory is short.
CONTAINERD = """version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "pause:1"
  restrict_oom_score_adj = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "CNI"
"""

KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock",
    "cgroupDriver": "cgroupfs", "failSwapOn": False, "failCgroupV1": False, "oomScoreAdj": 0, "authentication": {"anonymous": {"enabled": True}},
    "authorization": {"mode": "AlwaysAllow"}, "clusterDNS": [ADDRESS], "clusterDomain": "cluster.local", "enforceNodeAllocatable": [],
    "evictionHard": {"nodefs.available": "0%", "imagefs.available": "0%", "memory.available": "0%"}, "imageGCHighThresholdPercent": 100}

# Each pod has a link of its own to the node, so that all that goes between two passes the rules of kube-proxy.
PODS = {"cniVersion": "0.4.0", "name": "pods", "plugins": [
    {"type": "ptp", "ipMasq": False, "ipam": {"type": "host-local", "ranges": [[{"subnet": "10.244.0.0/24"}]], "routes": [{"dst": "0.0.0.0/0"}]}},
    {"type": "portmap", "capabilities": {"portMappings": True}}]}

COREFILE = """.:53 {
  errors
RULES  kubernetes cluster.local {
    kubeconfig KUBECONFIG it
  }
}
"""
