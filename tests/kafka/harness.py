"""What the tests of Kafka's protocol share: real brokers, other processes, and deadlines instead of sleeps.

    class ExampleTest(harness.ClusterTest):
        BROKERS = 3

        def test_it(self):
            self.cluster.run("topic", "create", "cars")  # by gRPC
            ... self.cluster.bootstrap ...               # for Kafka's clients

    harness.main()
"""

import argparse
import contextlib
import json
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import unittest

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
FETCHED = ROOT / "build/kafka"  # by fetch.sh
KAFKA_SCRIPT = ROOT / "tests/bench/kafka/kafka.sh"
WAIT_SECONDS_MAX = 120
POLL_SECONDS = 0.05
TAIL_CHARACTERS = 4000

options = argparse.Namespace(build=ROOT / "build/release", kafka=None, keep=False)


def fetch(*languages):
    subprocess.run([HERE / "fetch.sh", *languages], check=True)


def wait_for(what, condition):
    """Returns the first result of condition() that is true. `what` is a text, or a function that returns one."""
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {WAIT_SECONDS_MAX} s for {what() if callable(what) else what}")
        time.sleep(POLL_SECONDS)
    return result


def eventually(function, expected):
    """Waits until function() returns what is expected: a change reaches the brokers one after the other."""
    wait_for(lambda: f"{expected!r:.2000}, but it's {function()!r:.2000}", lambda: function() == expected)


def environment():
    return {name: value for name, value in os.environ.items()
            if not name.startswith("CATAMARAN_") and not name.lower().endswith("_proxy")}


def run(*command, stdin=""):
    """The standard output of a command, which must succeed."""
    done = subprocess.run([str(word) for word in command], input=stdin, capture_output=True, text=True, check=False,
                          timeout=2 * WAIT_SECONDS_MAX, env=environment())
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(done.args)} failed:\n{(done.stdout + done.stderr)[-TAIL_CHARACTERS:]}")
    return done.stdout


def whole_lines(file):
    """The lines of a file that is still being written."""
    return file.read_text(errors="replace").split("\n")[:-1] if file.exists() else []


@contextlib.contextmanager
def reserved_port(number=0):
    """A port that the kernel gives to no other test, even while its server is down.

    The socket is bound and doesn't listen, so a server that sets SO_REUSEADDR can use the port.
    """
    with socket.socket() as holder:
        holder.bind(("127.0.0.1", number))
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        yield holder.getsockname()[1]


class Process:
    """A program in the background, with its output in files. It ends with this one, even if this one is killed."""

    def __init__(self, directory, name, command):
        self.name = name
        folder = pathlib.Path(tempfile.mkdtemp(prefix=f"{name}.", dir=directory))
        self.output, self.errors = folder / "stdout", folder / "stderr"
        with open(self.output, "wb") as output, open(self.errors, "wb") as errors:
            self.popen = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "--", *map(str, command)], text=True,
                                          stdin=subprocess.PIPE, stdout=output, stderr=errors, env=environment())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()

    def tail(self):
        return self.errors.read_text(errors="replace")[-TAIL_CHARACTERS:]

    def check(self):
        if self.popen.poll():
            raise AssertionError(f"{self.name} ended with code {self.popen.returncode}:\n{self.tail()}")

    def lines(self):
        self.check()
        return whole_lines(self.output)

    def wait_for(self, what, condition):
        """Like the function wait_for, but fails at once if the program fails."""
        return wait_for(lambda: f"{what}. The log of {self.name}:\n{self.tail()}", lambda: self.check() or condition())

    def ask(self, line):
        """Writes a line to the program, and returns the next line that it prints."""
        known = len(self.lines())
        print(line, file=self.popen.stdin, flush=True)
        return self.wait_for(f"the answer to {line:.200}", lambda: self.lines()[known:])[0]

    def finish(self):
        """Closes the program's input, and waits until it has ended with success."""
        self.popen.stdin.close()
        self.wait_for("its end", lambda: self.popen.poll() == 0)

    def kill(self):
        self.popen.kill()
        self.popen.wait()
        with contextlib.suppress(BrokenPipeError):
            self.popen.stdin.close()


class Broker:
    """One catamarand. It has the same addresses (kafka, client, http, peer) after each start."""

    def __init__(self, cluster, node, flags):
        self.node = node
        self.process = None
        self.kafka, self.client, self.http, self.peer = (
            f"127.0.0.1:{cluster.enter_context(reserved_port())}" for _ in range(4))
        self.flags = {
            "node.id": node, "data.directory": cluster.directory / f"data-{node}",
            "ports-file": cluster.directory / f"ports-{node}", "listen.kafka": self.kafka,
            "listen.client": self.client, "listen.http": self.http, "listen.peer": self.peer, **flags}
        self._cluster = cluster

    def start(self):
        ports = self.flags["ports-file"]
        ports.unlink(missing_ok=True)
        command = [options.build / "broker/catamarand", *(f"--{name}={value}" for name, value in self.flags.items())]
        self.process = self._cluster.enter_context(Process(self._cluster.directory, f"broker-{self.node}", command))
        self.process.wait_for("its start", ports.exists)

    def kill(self):
        self.process.check()
        self.process.kill()
        self.process = None


class Workspace(contextlib.ExitStack):
    """A temporary directory, and what must end before it's deleted. `with` calls start()."""

    def __enter__(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="catamaran-kafka-test."))
        if options.keep:
            print(f"Data and logs: {self.directory}", file=sys.stderr)
        else:
            self.callback(shutil.rmtree, self.directory, ignore_errors=True)
        try:
            self.start()
        except BaseException:
            self.close()
            raise
        return self

    def start(self):
        raise NotImplementedError


class Cluster(Workspace):
    """Brokers of Catamaran: `with Cluster(3, {"setting": "value"}) as cluster`. Fails if a broker has crashed."""

    def __init__(self, size=1, flags=None):
        super().__init__()
        self.size = size
        self.brokers = []
        self._flags = flags or {}

    def start(self):
        for node in range(1, self.size + 1):
            seeds = {"cluster.seeds": self.brokers[0].peer} if self.brokers else {}
            self.brokers.append(Broker(self, node, {**seeds, **self._flags}))
            self.brokers[-1].start()
        self.wait_until_healthy()

    def __exit__(self, *exception):
        try:
            for broker in self.brokers:
                if broker.process:
                    broker.process.check()
        finally:
            super().__exit__(*exception)

    @property
    def bootstrap(self):
        return ",".join(broker.kafka for broker in self.brokers)

    def wait_until_healthy(self):
        self.run("cluster", "health", f"--exit-when-healthy={WAIT_SECONDS_MAX}s")

    def run(self, *words, stdin=""):
        """The output of the command line, which uses gRPC."""
        addresses = ",".join(broker.client for broker in self.brokers if broker.process)
        return run(options.build / "client/cli/catamaran", "--brokers", addresses, "--quiet", *words, stdin=stdin)

    def ask(self, *words):
        return json.loads(self.run(*words, "--output", "json"))

    def records(self, topic):
        lines = self.run("consume", topic, "--offset", "start:end", "--output", "json").splitlines()
        return [json.loads(line) for line in lines]


class ApacheKafka(Workspace):
    """One node of Apache Kafka: the one at `bootstrap`, or a new one."""
    size = 1

    def __init__(self, bootstrap=None, request_log=False):
        super().__init__()
        self.bootstrap = bootstrap
        self._request_level = "debug" if request_log else "off"

    def start(self):
        if self.bootstrap:
            return
        fetch("java")
        port = wait_for("two free ports in a row", self._reserve_ports)
        data = self.directory / "kafka"
        process = self.enter_context(Process(self.directory, "kafka", [
            "env", f"KAFKA_REQUEST_LOG={self._request_level}", "JDK_JAVA_OPTIONS=-XX:TieredStopAtLevel=1",
            KAFKA_SCRIPT, "start", 1, data, port]))
        process.wait_for("its start", (data / "brokers").exists)
        self.bootstrap = f"127.0.0.1:{port}"
        self.log = data / "broker-1/log"

    def _reserve_ports(self):
        port = self.enter_context(reserved_port())
        try:
            self.enter_context(reserved_port(port + 1))
        except OSError:
            return None
        return port


class ClusterTest(unittest.TestCase):
    """The tests of a class share one cluster."""
    BROKERS = 1
    FLAGS = {}

    @classmethod
    def setUpClass(cls):
        cls.is_catamaran = not options.kafka
        cls.cluster = cls.enterClassContext(
            Cluster(cls.BROKERS, cls.FLAGS) if cls.is_catamaran else ApacheKafka(options.kafka))

    def needs_catamaran(self):
        if not self.is_catamaran:
            self.skipTest("needs brokers of Catamaran")

    def start(self, name, command):
        """Runs a program until the end of the test."""
        return self.enterContext(Process(self.cluster.directory, name, command))


def main():
    parser = argparse.ArgumentParser(description=sys.modules["__main__"].__doc__, allow_abbrev=False,
                                     epilog="Other arguments are those of unittest, such as the name of a class.")
    parser.add_argument("--build", type=lambda path: pathlib.Path(path).resolve(), help="build tree: build/release")
    parser.add_argument("--kafka", metavar="HOST:PORT", help="test this empty node of Apache Kafka instead")
    parser.add_argument("--keep", action="store_true", help="keep data and logs")
    _, rest = parser.parse_known_args(namespace=options)
    unittest.main(argv=[sys.argv[0], *rest], verbosity=2)
