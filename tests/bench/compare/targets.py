"""The systems that are compared, and how each one gets ready for a run of Load.java."""

import argparse
import contextlib
import functools
import pathlib
import subprocess
from collections.abc import Callable, Iterator

import brokers
import certificates
import jetstream
import loads
import machine
import report
import systems
from systems import BROKERS

ACLS = 10_000
PASSWORD = "of-a-benchmark"

Ready = tuple[loads.Words, list[int]]  # words for Load.java, and the process ids of the servers
Target = Callable[[bool], contextlib.AbstractContextManager[Ready]]  # the argument says whether the replicas sync


def make_secrets(directory: pathlib.Path) -> None:
    """What both closed systems use, as kafka.sh describes it."""
    broker = certificates.Authority(directory, "secrets").issue("broker", certificates.BROKER_NAMES)
    broker.certificate.write_text(broker.key.read_text() + broker.certificate.read_text())
    (directory / "secrets/password").write_text(PASSWORD)


def login_words(secrets: pathlib.Path) -> dict[str, object]:
    def login(user: str) -> str:
        return (f'org.apache.kafka.common.security.scram.ScramLoginModule required username="{user}" '
                f'password="{PASSWORD}";')

    return {"acls": ACLS, "password": PASSWORD, "producer.security.protocol": "SASL_SSL",
            "producer.ssl.truststore.type": "PEM", "producer.ssl.truststore.location": secrets / "ca.pem",
            "producer.sasl.mechanism": "SCRAM-SHA-256", "producer.sasl.jaas.config": login("load"),
            "admin.sasl.jaas.config": login("admin")}


def cluster_of(options: argparse.Namespace, system: str, secrets: pathlib.Path | None) -> systems.System:
    if system.startswith("kafka"):
        return systems.Kafka(options.data, options.port + (2 * BROKERS if secrets else 0), secrets)
    # Only the harness uses gRPC, as the administrator ANONYMOUS.
    flags = [f"--tls.certificate={secrets}/broker.pem", f"--tls.key={secrets}/broker.key",
             f"--tls.broker_ca={secrets}/ca.pem", "--tls.brokers=required", "--security.permissions=enforce",
             f"--security.admin_password_file={secrets}/password", "--security.admins=User:ANONYMOUS",
             "--tls.kafka=required", "--security.login=optional"] if secrets else []
    return systems.Catamaran(options.build, options.data, *flags)


@contextlib.contextmanager
def topic(cluster: systems.System, secrets: pathlib.Path | None, synced: bool) -> Iterator[Ready]:
    words = login_words(secrets) if secrets else {}
    if isinstance(cluster, systems.Catamaran):
        words["topic.durability"] = "sync" if synced else "async"
    elif synced:
        words["topic.flush.messages"] = 1
    yield {**words, "protocol": "kafka", "producer.bootstrap.servers": cluster.kafka_addresses, "producer.acks": "all",
           "replicas": BROKERS, "topic.min.insync.replicas": systems.MIN_IN_SYNC}, cluster.pids


@contextlib.contextmanager
def streams(options: argparse.Namespace, program: str, synced: bool) -> Iterator[Ready]:
    """Each run has a new cluster, since syncing is a setting of the servers."""
    with jetstream.servers(program, options.data, synced) as (ports, pids):
        leaders = [jetstream.create_stream(ports[0], f"load{number}", allow_batched=True)
                   for number in range(options.partitions)]
        yield {"protocol": "nats", "ports": ",".join(str(ports[leader]) for leader in leaders)}, pids


@contextlib.contextmanager
def relays(options: argparse.Namespace, synced: bool) -> Iterator[Ready]:
    command = brokers.tied([options.build.floor, options.data, "relay-synced" if synced else "relay"])
    with contextlib.ExitStack() as stack:
        leaders, lines = [], []
        for _ in range(options.partitions):
            leaders.append(leader := stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, text=True)))
            stack.callback(leader.kill)
            if not leader.stdout or not (line := leader.stdout.readline()):
                raise machine.Failure(f"{options.build.floor} didn't start. Build the target cost_floor again.")
            lines.append(line.split())
        yield ({"protocol": "floor", "ports": ",".join(words[0] for words in lines)},
               [int(pid) for words in lines for pid in words[1:]])
        for leader in leaders:
            leader.wait(brokers.WAIT_SECONDS_MAX)  # then its files are gone


def start(stack: contextlib.ExitStack, options: argparse.Namespace, system: str) -> Target:
    if system == "floor":
        return functools.partial(relays, options)
    if system == "nats":
        report.note(f"NATS JetStream: {jetstream.VERSION}. Its durability isn't equal: it acknowledges a record that "
                    "two of three replicas have, and the others wait for all three. Its producer isn't idempotent.")
        return functools.partial(streams, options, jetstream.fetch())
    secrets = options.data / "secrets" if system.endswith("-closed") else None
    if secrets and not secrets.exists():
        make_secrets(options.data)
    return functools.partial(topic, stack.enter_context(cluster_of(options, system, secrets)), secrets)
