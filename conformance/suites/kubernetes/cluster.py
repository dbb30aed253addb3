"""A Kubernetes of one node in the current folder, inside the namespaces of kubernetes.sh."""

import hashlib
import json
import os
import re
import secrets
import shutil
import subprocess
import tarfile
import time
from pathlib import Path

ADDRESS = "192.0.2.1"
SOCKET = "/run/containerd/containerd.sock"
# What a kubelet sets for the whole machine. Ours gets files of its own in their place.
KERNEL = ["vm/overcommit_memory", "vm/panic_on_oom", "kernel/panic", "kernel/panic_on_oops",
          "kernel/keys/root_maxkeys", "kernel/keys/root_maxbytes"]
CONTAINERD = """version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {{ bin_dir = "{plugins}", conf_dir = "{here}/cni" }}
"""


def run(*command, given=None, check=True):
    """What a command prints."""
    done = subprocess.run(command, input=given, capture_output=True, text=True, check=False)
    if check and done.returncode:
        raise RuntimeError(f"{' '.join(command)}: {done.stdout}{done.stderr}")
    return done.stdout


def kubectl(words, **how):
    return run("kubectl", "--kubeconfig=config", "--cache-dir=cache", *words.split(), **how)


def until(what, found, patience=900):
    """Waits until something is found."""
    end = time.monotonic() + patience
    while not (it := found()):
        if time.monotonic() > end:
            raise RuntimeError(f"this never came: {what}")
        time.sleep(2)
    return it


def write(path, document):
    Path(path).parent.mkdir(exist_ok=True)
    Path(path).write_text(json.dumps(document))


def start(line):
    command = line.split()
    with open(f"{command[0]}.log", "wb") as log:
        subprocess.Popen(command, stdout=log, stderr=log)


def seclude():
    """Whatever the parts write at fixed places lands in our folder."""
    if os.getppid() != 1 or os.getpid() != 2:
        raise SystemExit("this would hide the machine's own folders; start kubernetes.sh")
    for place in ["/run", "/var/lib", "/var/log", *(f"/proc/sys/{it}" for it in KERNEL)]:
        own = Path(place.replace("/", "_"))
        if Path(place).is_dir():
            own.mkdir()
        else:
            own.write_text("0")
        run("mount", "--bind", str(own), place)
    run("umount", "--recursive", "/sys/fs/cgroup")
    run("mount", "-t", "tmpfs", "tmpfs", "/sys/fs/cgroup")
    for kind in re.findall(r"^\d+:([^:]+):", Path("/proc/self/cgroup").read_text(), re.M):
        place = f"/sys/fs/cgroup/{kind.removeprefix('name=')}"
        os.mkdir(place)
        run("mount", "-t", "cgroup", "-o", kind.replace("name=", "none,name="), "cgroup", place)
    run("mount", "--make-rshared", "/")
    run("ip", "link", "set", "lo", "up")
    run("ip", "address", "add", ADDRESS, "dev", "lo")


def control_plane():
    run(*f"""openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out certificate -subj /CN=lab
        -addext subjectAltName=IP:127.0.0.1,IP:{ADDRESS}""".split())
    token = secrets.token_hex()
    Path("tokens").write_text(f"{token},admin,admin,system:masters\n")
    server = {"server": "https://127.0.0.1:6443", "certificate-authority": "certificate"}
    write("config", {
        "apiVersion": "v1", "kind": "Config", "current-context": "lab",
        "clusters": [{"name": "lab", "cluster": server}],
        "users": [{"name": "admin", "user": {"token": token}}],
        "contexts": [{"name": "lab", "context": {"cluster": "lab", "user": "admin"}}],
    })
    start("etcd --unsafe-no-fsync")
    start(f"""kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address={ADDRESS}
        --tls-cert-file=certificate --tls-private-key-file=key --token-auth-file=tokens
        --service-account-key-file=key --service-account-signing-key-file=key
        --service-account-issuer=lab --service-cluster-ip-range=203.0.113.0/24
        --authorization-mode=RBAC --kubelet-preferred-address-types=InternalIP""")
    until("the API server", lambda: kubectl("get --raw /readyz", check=False) == "ok")
    alone = "--kubeconfig=config --leader-elect=false --secure-port=0"
    start(f"kube-controller-manager {alone} --flex-volume-plugin-dir=plugins")
    start(f"kube-scheduler {alone}")


def pause_image():
    """What holds the namespaces of a pod: the `sleep` of this machine."""
    sleep = shutil.which("sleep")
    with tarfile.open("layer.tar", "w", dereference=True) as layer:
        for path in [sleep, *re.findall(r"/\S+", run("ldd", sleep))]:
            layer.add(path)
    digest = hashlib.sha256(Path("layer.tar").read_bytes()).hexdigest()
    platform = json.loads(kubectl("version --client -o json"))["clientVersion"]["platform"]
    write("pause.json", {
        "os": "linux", "architecture": platform.split("/")[1],
        "config": {"Entrypoint": [sleep, "infinity"]},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
    })
    write("manifest.json",
          [{"Config": "pause.json", "RepoTags": ["localhost/pause:1"], "Layers": ["layer.tar"]}])
    run("tar", "cf", "pause.tar", "manifest.json", "pause.json", "layer.tar")
    return "pause.tar"


def node(image):
    here = os.getcwd()
    Path("containerd.toml").write_text(CONTAINERD.format(plugins=os.environ["CNI_PATH"], here=here))
    write("cni/pods.conf", {"cniVersion": "0.4.0", "name": "pods", "type": "ptp",
                            "ipam": {"type": "host-local", "subnet": "198.51.100.0/24"}})
    start("containerd --config containerd.toml")
    until("containerd", Path(SOCKET).exists)
    for archive in [pause_image(), image]:
        run("ctr", "--address", SOCKET, "--namespace", "k8s.io", "images", "import", archive)
    write("kubelet.json", {
        "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
        "containerRuntimeEndpoint": f"unix://{SOCKET}", "volumePluginDir": f"{here}/plugins",
        "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
        "authorization": {"mode": "AlwaysAllow"}, "resolvConf": "", "makeIPTablesUtilChains": False,
        "failSwapOn": False, "failCgroupV1": False, "imageGCHighThresholdPercent": 100,
        "oomScoreAdj": int(Path("/proc/self/oom_score_adj").read_text()),
        "evictionHard": {"memory.available": "1Mi"},
    })
    start(f"""kubelet --config=kubelet.json --kubeconfig=config --hostname-override=node
        --node-ip={ADDRESS}""")
    until("the node", lambda: " Ready" in kubectl("get nodes"), 120)


def volume():
    """The folder `results` is there for the first claim."""
    os.mkdir("results")
    os.chmod("results", 0o777)
    kubectl("apply -f -", given=json.dumps({
        "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "results"},
        "spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteMany"],
                 "hostPath": {"path": os.path.abspath("results")}},
    }))


def up(image):
    """Brings it up with an image. Its namespace admits only pods of the strictest standard."""
    seclude()
    control_plane()
    node(image)
    volume()
    kubectl("label namespace default pod-security.kubernetes.io/enforce=restricted")


def processor_seconds():
    """What all pods have used until now."""
    usage = next(Path("/sys/fs/cgroup").glob("*cpuacct*/kubepods/cpuacct.usage"))
    return int(usage.read_text()) / 1e9
