"""Follows the steps of fault_storm with Kafka's clients, a mirror and measurements (README.md). run.py starts it.

  companion.py BUILD RELEASE CA PASSWORD_FILE SAMPLES_FILE
"""

import base64
import contextlib
import http.client
import os
import pathlib
import ssl
import sys
import time
import traceback
from collections.abc import Iterator
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers
import checks
import growth
import loads
from confluent_kafka import KafkaError, Producer

KAFKA_PORT, HTTP_PORT = 9092, 7401
JOBS, LATER = "app.jobs", "app.later"
DELAY_MS_MAX = 30_000  # longer than the time between two faults
VERIFY_SECONDS_MAX = 1200  # it reads all records again, most of them from the bucket
PARTLY_COMPARED = 8  # `mirror verify` can't compare what retention has deleted, or a group that is committing
RESTARTED, LASTING, TARGET = "with restarts", "without restarts", "of the mirror"


class Soak:
    """Has a method for each step of the storm. Each yields its problems, or raises one."""

    def __init__(self, stack: contextlib.ExitStack, build: str, release: str, ca: str, password: str,
                 samples: str) -> None:
        self._stack = stack
        self._build, self._release, self._ca, self._password = pathlib.Path(build), release, ca, pathlib.Path(password)
        self._samples = growth.Samples(stack.enter_context(pathlib.Path(samples).open("w")))  # noqa: SIM115
        self._began = time.monotonic()
        self._loads: list[loads.Load] = []
        self._lasting: dict[str, int] = {}  # the processes that must not end any more
        self._target: brokers.Cluster
        self.directory = pathlib.Path()  # with the data of each broker
        self.pids: dict[str, int] = {}  # by the brokers' addresses

    # ---- steps ----

    def started(self) -> Iterator[str]:
        brokers.use(f"{self._release}/catamarand", f"{self._release}/catamaran")
        for user in ("app", "mirror"):
            self._run("user", "create", user, "--new-password-file", self._password)
        self._run("acl", "allow", "app", "--producer-of", "app.*", "--consumer-of", "app.*", "--group", "app.*",
                  "--transactional-id", "app.*", "--queue", "app.*")
        self._run("acl", "allow", "mirror", "--operation", "read", "--operation", "describe-configs", "--topic", "*",
                  "--group", "*")
        self._run("acl", "allow", "mirror", "--operation", "describe", "--cluster")
        self._create_topic(loads.LEDGER)
        self._create_topic(loads.STATES, "--config", "cleanup.policy=compact")
        self._create_queue(JOBS)
        self._start_mirror()
        app = self._kafka("app")
        self._loads = [loads.Transactions(app), loads.Group(app, "classic"), loads.Group(app, "consumer"),
                       loads.Queue(app, JOBS), loads.Compaction(app)]
        self._await_clients()
        brokers.use_build(self._build)
        yield from self._check_permissions()

    def upgrading(self) -> None:
        self._await_clients()

    def upgraded(self) -> None:
        [broker] = self._target.brokers
        assert broker.stop() == 0, broker.tail()
        broker.start()
        self._target.wait_until_healthy()
        self._target.run("cluster", "finalize-upgrade", "--yes")
        self._create_queue(LATER)
        self._loads.append(loads.Queue(self._kafka("app"), LATER, DELAY_MS_MAX))
        self._await_clients()

    def recovered(self) -> None:
        self._await_clients()
        self._measure(RESTARTED)

    def lasted(self) -> Iterator[str]:
        self._await_clients()
        self._measure(LASTING)
        self._lasting = self._lasting or self.pids
        if self.pids != self._lasting:
            yield f"a broker has ended, although no fault ends one: {self._lasting} became {self.pids}"

    def ended(self) -> Iterator[str]:
        problems = list(self._check_permissions())
        for load in self._loads:
            load.stop_writing()
        for load in self._loads:
            problems += [f"{load.name}: {problem}" for problem in load.finish()]
        mirrored: dict[str, int] = {}
        problems += self._check_mirror(mirrored)
        problems += self._samples.problems()
        print("\n| Kafka's clients | checked |\n| --- | --- |")
        for load in self._loads:
            print(f"| {load.name} | {load.summary()} |")
        print(f"| a mirror | {sum(mirrored.values()):,} records of {len(mirrored)} topics, with their offsets |\n")
        print(*self._samples.table(), sep="\n")
        yield from problems

    # ---- the clusters ----

    def _run(self, *words: brokers.Word) -> bytes:
        done = brokers.run(",".join(self.pids), "--quiet", f"--tls-ca={self._ca}", "--user=admin",
                           f"--password-file={self._password}", *words)
        assert done.returncode == 0, f"catamaran {words} failed: {done.stderr.decode()}"
        return done.stdout

    def _create_topic(self, name: str, *flags: str) -> None:
        self._run("topic", "create", name, f"--partitions={loads.PARTITIONS}", "--replication-factor=3",
                  "--config", "segment.bytes=64KiB", *flags)

    def _create_queue(self, name: str) -> None:
        self._create_topic(name)
        # Faults use up attempts, and a job that they kill would look lost.
        self._run("queue", "create", name, "--topic", name, "--attempts=1000", "--backoff=100ms", "--lock=10s")

    def _addresses(self, port: int) -> list[str]:
        return [f"{address.split(':')[0]}:{port}" for address in self.pids]

    def _kafka(self, user: str) -> loads.Settings:
        # A fault lasts for seconds, so the clients look for its end more often than they do by default.
        return {"bootstrap.servers": ",".join(self._addresses(KAFKA_PORT)), "security.protocol": "SASL_SSL",
                "ssl.ca.location": self._ca, "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": user,
                "sasl.password": self._password.read_text(), "reconnect.backoff.max.ms": 500,
                "socket.connection.setup.timeout.ms": 10_000, "log_level": 0}

    def _start_mirror(self) -> None:
        sources = self._stack.enter_context(brokers.Workspace()).directory
        (sources / "storm.toml").write_text(
            f'brokers = "{",".join(self._addresses(KAFKA_PORT))}"\ntls_ca = "{self._ca}"\n'
            f'user = "mirror"\npassword_file = "{self._password}"\n')
        self._target = self._stack.enter_context(
            brokers.Cluster(1, f"--mirror.sources={sources}", "--limits.memory_bytes=512MiB", kafka=True))
        self._target.run("mirror", "create", "storm", "--groups", "app.*", "--yes")

    def _await_clients(self) -> None:
        self._target.brokers[0].check()
        for load, before in [(load, load.progress) for load in self._loads]:
            load.wait_for("its clients to continue", lambda: load.progress > before)  # noqa: B023

    # ---- checks ----

    def _check_permissions(self) -> Iterator[str]:
        producer = Producer(self._kafka("app"))
        error = producer.list_topics("kept", loads.PATIENCE).topics["kept"].error
        if error is None or error.code() != KafkaError.TOPIC_AUTHORIZATION_FAILED:
            yield f"a user without a right on a topic gets {error} for it, and no denial"

    def _check_mirror(self, counts: dict[str, int]) -> Iterator[str]:
        """Adds the number of records of each topic to `counts`."""
        said = [b""]

        def is_equal() -> bool:
            done = brokers.run(self._target.addresses, "mirror", "verify", "storm", seconds=VERIFY_SECONDS_MAX)
            said[0] = done.stdout + done.stderr
            return done.returncode in (0, PARTLY_COMPARED)

        try:
            brokers.wait_for(lambda: f"an equal mirror:\n{said[0].decode()}", is_equal)
        except AssertionError as error:
            yield f"{error}\n{self._target.brokers[0].tail()}"
        source, target = self._kafka("mirror"), {"bootstrap.servers": self._target.brokers[0].kafka}
        topics: Any = Producer(source).list_topics(timeout=loads.PATIENCE).topics
        for topic in sorted(name for name in topics if not name.startswith("__")):
            records = loads.read_all(source, topic)
            counts[topic] = len(records)
            for problem in checks.mirror(records, loads.read_all(target, topic), topic in (loads.STATES, "keys")):
                yield f"the mirror of {topic}: {problem}"

    def _measure(self, phase: str) -> None:
        seconds = time.monotonic() - self._began
        for node, pid in enumerate(self.pids.values(), 1):
            self._samples.add(seconds, phase, f"broker {node}", growth.of_process(pid))
            self._samples.add(seconds, "all", f"broker {node}", growth.of_store(self.directory / str(node)))
        self._samples.add(seconds, "all", "the cluster", self._counts())
        [broker] = self._target.brokers
        self._samples.add(seconds, TARGET, "the target",
                          growth.of_process(broker.process.pid) | growth.of_store(broker.data))

    def _counts(self) -> dict[str, float]:
        login = base64.b64encode(b"admin:" + self._password.read_bytes()).decode()
        connection = http.client.HTTPSConnection(self._addresses(HTTP_PORT)[0], timeout=loads.PATIENCE,
                                                 context=ssl.create_default_context(cafile=self._ca))
        with contextlib.closing(connection):
            connection.request("GET", "/metrics", headers={"Authorization": f"Basic {login}"})
            metrics = dict(line.rpartition(" ")[::2] for line in connection.getresponse().read().decode().splitlines())
        return {name: float(metrics[f"catamaran_metadata_{name}"]) for name in (growth.TOPICS, growth.PARTITIONS)}


def report(problems: Iterator[str] | None) -> bool:
    """Returns whether there are none."""
    lines = [f"PROBLEM: {problem}\n" for problem in problems or ()]
    print(*lines, sep="", end="", flush=True)
    return not lines


def follow_the_storm() -> bool:
    storm, step = os.getppid(), ""
    with contextlib.ExitStack() as stack:
        soak = Soak(stack, *sys.argv[1:])
        for line in sys.stdin:
            step, directory, *nodes = line.split()
            soak.directory = pathlib.Path(directory)
            soak.pids = {address: int(pid) for address, pid in (node.split("=") for node in nodes)}
            if not report(getattr(soak, step)()):
                return False
            os.write(sys.stdin.fileno(), b"\n")
        # After a problem of its own, the storm leaves out the last step, and waits while its brokers run.
        return step not in ("recovered", "lasted") or os.getppid() != storm or report(soak.ended())


if __name__ == "__main__":
    is_well = False
    try:
        is_well = follow_the_storm()
    except Exception:
        traceback.print_exc()
    finally:
        os._exit(0 if is_well else 1)  # A client can be waiting for brokers that are gone.
