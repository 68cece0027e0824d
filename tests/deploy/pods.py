"""Pods played by real brokers: each a network namespace with an address and a name of its own, run with the variables
and the configuration of deploy/k8s/base. As in Kubernetes a pod comes back under its name, with its volume, elsewhere.
"""

import os
import pathlib
import shutil
import socketserver
import subprocess
import sys
import threading
import urllib.error
import urllib.request

import yaml

from manifests_test import environment_of

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers

BASE = pathlib.Path(__file__).resolve().parents[2] / "deploy/k8s/base"
HOSTS = pathlib.Path("/etc/netns")  # `ip netns exec` shows a process what is there in place of /etc/*
DOMAIN = "catamaran-peers.default.svc"
CLUSTER_DOMAIN = ".cluster.local"
RESOLVER = """search default.svc.cluster.local svc.cluster.local cluster.local
options ndots:5 timeout:1 attempts:6
nameserver {}
"""
BRIDGE = "bridge0"
NETWORK = "10.215.0"
SPEC = yaml.safe_load((BASE / "stateful-set.yaml").read_text())["spec"]
POD = SPEC["template"]["spec"]


def ip(*words):
    subprocess.run(["ip", *words], check=True, capture_output=True)


class NameServer(socketserver.BaseRequestHandler):
    """Answers as a cluster's DNS does: IPv4 addresses of `server.names`; no other type; no other name."""

    NO_SUCH_NAME = 3
    TYPE_A = 1

    def handle(self):
        request, answer_to = self.request
        labels, at = [], 12
        while request[at]:
            labels.append(request[at + 1:at + 1 + request[at]].decode())
            at += 1 + request[at]
        question = request[12:at + 5]
        address = self.server.names.get(".".join(labels).lower())
        wanted = int.from_bytes(request[at + 1:at + 3], "big") == self.TYPE_A
        records = b""
        if address is not None and wanted:
            # The name as in the question, type A, class IN, 5 s to live, four bytes.
            records = b"\xc0\x0c\0\1\0\1\0\0\0\5\0\4" + bytes(map(int, address.split(".")))
        flags = 0x8580 | (0 if address is not None else self.NO_SUCH_NAME)
        counts = (1, 1 if records else 0, 0, 0)
        header = request[:2] + b"".join(number.to_bytes(2, "big") for number in (flags, *counts))
        answer_to.sendto(header + question + records, self.client_address)


class Host:
    """A namespace on the cluster's network."""

    def __init__(self, cluster, name):
        self.cluster = cluster
        self.space = f"host-{name}"
        self.address = None
        cable = f"cable-{name}"
        ip("netns", "add", self.space)
        (HOSTS / self.space).mkdir(parents=True)
        (HOSTS / self.space / "resolv.conf").write_text(RESOLVER.format(f"{NETWORK}.254"))
        ip("link", "add", cable, "type", "veth", "peer", "name", "eth0", "netns", self.space)
        ip("link", "set", cable, "master", BRIDGE, "up")
        ip("-n", self.space, "link", "set", "lo", "up")
        ip("-n", self.space, "link", "set", "eth0", "up")
        self.move()

    def move(self):
        """To an address that nobody has had."""
        if self.address is not None:
            ip("-n", self.space, "addr", "flush", "dev", "eth0")
        self.address = self.cluster.next_address()
        ip("-n", self.space, "addr", "add", f"{self.address}/24", "dev", "eth0")

    def command(self, *words):
        return ["ip", "netns", "exec", self.space, *words]


class Pod(Host):
    """One ordinal of the StatefulSet."""

    def __init__(self, cluster, ordinal):
        super().__init__(cluster, str(ordinal))
        self.ordinal = ordinal
        self.name = f"catamaran-{ordinal}"
        self.volume = cluster.directory / f"volume-{ordinal}"
        self.broker = cluster.push(brokers.BrokerProcess(self.name))
        cluster.callback(self.broker.kill)

    def start(self):
        """Elsewhere than before. Ready is another thing."""
        self.volume.mkdir(exist_ok=True)
        self.move()
        self.cluster.dns.names[f"{self.name}.{DOMAIN}{CLUSTER_DOMAIN}"] = self.address
        environment = {"PATH": os.environ["PATH"], **{name: value for name, value in os.environ.items()
                                                      if name.endswith("SAN_OPTIONS")},
                       **environment_of(self.cluster.container, self.name, "default", self.ordinal, self.address),
                       "CATAMARAN_DATA_DIRECTORY": str(self.volume / "data"), "CATAMARAN_SECURITY_PROFILE": "open",
                       **self.cluster.settings}
        self.broker.launch(self.command(self.cluster.catamarand, f"--config={BASE / 'broker.toml'}"), env=environment)

    def probe(self, path):
        """What the kubelet sees: whether it's well, and why not."""
        try:
            with urllib.request.urlopen(f"http://{self.address}:7401{path}", timeout=5) as answer:
                return answer.status == 200, answer.read().decode()
        except urllib.error.HTTPError as error:
            return False, error.read().decode()
        except OSError as error:
            return False, str(error)

    def await_ready(self):
        """Starts it again whenever it has ended, as the kubelet would."""
        def is_ready():
            if self.broker.has_ended():
                self.start()
            return self.probe("/readyz")[0]

        brokers.wait_for(lambda: f"{self.name} to be ready: {self.probe('/readyz')[1]}", is_ready)

    def terminate(self):
        """SIGTERM, and the time that the manifest gives."""
        return self.broker.stop(seconds=POD["terminationGracePeriodSeconds"])

    def kill(self):
        self.broker.kill()


class Cluster(brokers.Workspace):
    """A bridge, the pods on it, and a client. Only after namespaces.isolate(), which removes the network in the end."""

    def __init__(self, catamarand, catamaran, settings):
        super().__init__()
        self.catamarand, self.catamaran, self.settings = catamarand, catamaran, settings
        self.container = POD["containers"][0]
        self.last = 0
        self.pods = []
        for names in (HOSTS, "/run/netns"):  # other tests can use the same names
            subprocess.run(["mount", "-t", "tmpfs", "-o", "X-mount.mkdir", "names", names], check=True)
        # Without a hardware address of its own a bridge takes its ports' lowest: after a new pod, the name server could
        # be out of reach until the others' ARP entries age, for half a minute.
        ip("link", "add", BRIDGE, "address", "02:00:00:00:00:fe", "type", "bridge")
        ip("addr", "add", f"{NETWORK}.254/24", "dev", BRIDGE)
        ip("link", "set", BRIDGE, "up")
        self.dns = socketserver.ThreadingUDPServer((f"{NETWORK}.254", 53), NameServer)
        self.dns.names = {}
        threading.Thread(target=self.dns.serve_forever, daemon=True).start()
        self.client = Host(self, "c")

    def next_address(self):
        self.last += 1
        return f"{NETWORK}.{self.last}"

    def scale_out(self, count):
        """To so many pods, the new ones at the same time."""
        new = [Pod(self, ordinal) for ordinal in range(len(self.pods), count)]
        self.pods += new
        for pod in new:
            pod.start()
        for pod in new:
            pod.await_ready()

    def remove_last(self):
        """The pod with the highest ordinal, and its volume."""
        pod = self.pods.pop()
        code = pod.terminate()
        shutil.rmtree(pod.volume)
        return code

    def client_command(self, *words):
        names = ",".join(f"{pod.name}.{DOMAIN}:7400" for pod in self.pods[:3])
        return self.client.command(self.catamaran, "--brokers", names, *words)

    def kcat(self, *words: str, stdin: str = "") -> str:
        """Begins with one pod, as a client of the service does."""
        port = next(port["containerPort"] for port in self.container["ports"] if port["name"] == "kafka")
        return subprocess.run(self.client.command("kcat", "-b", f"{self.pods[0].address}:{port}", *words), input=stdin,
                              stdout=subprocess.PIPE, text=True, check=True, timeout=brokers.WAIT_SECONDS_MAX).stdout

    def cli(self, *words, code=0):
        done = subprocess.run(self.client_command(*words), capture_output=True, text=True, check=False, timeout=180)
        if done.returncode != code:
            raise AssertionError(f"{words} ended with {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout
