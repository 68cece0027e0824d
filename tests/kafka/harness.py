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
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers
import certificates
from brokers import TAIL_CHARACTERS, WAIT_SECONDS_MAX, environment, reserved_port, wait_for

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
FETCHED = ROOT / "build/kafka"  # by fetch.sh
KAFKA_SCRIPT = ROOT / "tests/bench/kafka/kafka.sh"

options = argparse.Namespace(build=ROOT / "build/release", kafka=None, keep=False)


def fetch(*languages):
    subprocess.run([HERE / "fetch.sh", *languages], check=True)


def default_retention_ms():
    return "604800000" if options.kafka else "-1"


def eventually(function, expected):
    """Waits until function() returns what is expected: a change reaches the brokers one after the other."""
    wait_for(lambda: f"{expected!r:.2000}, but it's {function()!r:.2000}", lambda: function() == expected)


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


class Process:
    """A program in the background, with its output in files. It ends with this one, even if this one is killed."""

    def __init__(self, directory, name, command):
        self.name = name
        folder = pathlib.Path(tempfile.mkdtemp(prefix=f"{name}.", dir=directory))
        self.output, self.errors = folder / "stdout", folder / "stderr"
        with open(self.output, "wb") as output, open(self.errors, "wb") as errors:
            self.popen = subprocess.Popen(brokers.tied([str(word) for word in command]), text=True,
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


class Cluster(brokers.Cluster):
    """Brokers of Catamaran: `with Cluster(3, {"setting": "value"}) as cluster`."""

    def __init__(self, size=1, flags=None, schemas=False):
        brokers.use_build(options.build)
        super().__init__(size, *(f"--{name}={value}" for name, value in (flags or {}).items()), kafka=True,
                         schemas=schemas)

    @property
    def bootstrap(self):
        return ",".join(broker.kafka for broker in self.brokers)


class ApacheKafka(brokers.Workspace):
    """Apache Kafka: the one node at `bootstrap`, or new ones. `variables` are those of kafka.sh."""

    def __init__(self, bootstrap=None, size=1, **variables):
        super().__init__()
        self.bootstrap, self.size = bootstrap, size
        self._variables = [f"{name}={value}" for name, value in variables.items()]
        self._ready = self.directory / "kafka/brokers"

    def start(self):
        if self.bootstrap:
            return
        fetch("java")
        port = wait_for("free ports in a row", self._reserve_ports)
        self._process = self.enter_context(Process(self.directory, "kafka", [
            "env", "JDK_JAVA_OPTIONS=-XX:TieredStopAtLevel=1", *self._variables, KAFKA_SCRIPT, "start", self.size,
            self._ready.parent, port]))
        self._process.wait_for("its start", self._ready.exists)
        self.bootstrap = ",".join(self._ready.read_text().split()[::2])

    def crash(self, node):
        """Kills a node, and waits until it listens again. Needs KAFKA_RESTARTS."""
        process = int(self._ready.read_text().split()[2 * node - 1])
        self._ready.unlink()
        os.kill(process, signal.SIGKILL)
        self._process.wait_for("its restart", self._ready.exists)

    def _reserve_ports(self):
        port = self.enter_context(reserved_port())
        try:
            for later in range(1, 2 * self.size):
                self.enter_context(reserved_port(port + later))
        except OSError:
            return None
        return port


class ClosedKafka(ApacheKafka):
    """With TLS, SCRAM-SHA-256 and ACLs. The super user is admin."""
    PASSWORD = "a password, with = in it"  # of all others

    def __init__(self, authority, size=1, **variables):
        super().__init__(size=size, KAFKA_SECRETS=authority.directory, **variables)
        identity = authority.issue("broker", names=certificates.LOCAL_NAMES)
        identity.certificate.write_text(identity.certificate.read_text() + identity.key.read_text())
        (authority.directory / "password").write_text(self._password("admin"))
        self._ca = str(identity.ca)

    def _password(self, user):
        return "of-admin" if user == "admin" else self.PASSWORD

    def login(self, user="admin"):
        """Settings of librdkafka."""
        return {"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-256", "ssl.ca.location": self._ca,
                "sasl.username": user, "sasl.password": self._password(user)}

    def java_login(self, user="admin"):
        return {"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-256", "ssl.truststore.type": "PEM",
                "ssl.truststore.location": self._ca,
                "sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required "
                                    f'username="{user}" password="{self._password(user)}";'}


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
    brokers.KEEP = options.keep
    brokers.run_tests(rest, verbosity=2)
