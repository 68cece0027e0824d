"""Three NATS JetStream servers on this machine, and the least client that can write to them."""

import contextlib
import json
import pathlib
import socket
import statistics
import time
from collections.abc import Iterator
from typing import Any

import brokers
import machine

MODULE, VERSION = "github.com/nats-io/nats-server/v2", "v2.15.3"  # the last one that Go 1.26 compiles
SERVERS = 3
STREAM = "cost"
READY_SECONDS_MAX = 60
ANSWER_SECONDS_MAX = 2


class Connection:
    """One request at a time on the caller's thread, so that the client adds only microseconds."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), ANSWER_SECONDS_MAX)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")
        self.socket.sendall(b'CONNECT {"verbose":false}\r\nSUB answers 1\r\n')

    def close(self) -> None:
        self.input.close()
        self.socket.close()

    def request(self, subject: str, payload: bytes) -> bytes:
        self.socket.sendall(b"PUB %b answers %d\r\n%b\r\n" % (subject.encode(), len(payload), payload))
        while not (line := self.input.readline()).startswith(b"MSG "):
            if line.startswith(b"PING"):
                self.socket.sendall(b"PONG\r\n")
            elif not line or line.startswith(b"-ERR"):
                raise ConnectionError(f"nats-server closed the connection: {line!r}")
        return self.input.read(int(line.split()[-1]) + 2)

    def median_ms(self, records: int, size: int, rate: int | None = None) -> float:
        """Stores one record at a time. With a rate, latency counts from the time at which a record was due."""
        record = bytes(size)
        latencies = []
        began = time.monotonic()
        for index in range(records):
            due = time.monotonic() if rate is None else began + index / rate
            if (left := due - time.monotonic()) > 0:
                time.sleep(left)
            answer = self.request(STREAM, record)
            latencies.append(time.monotonic() - due)
            if b'"error"' in answer:
                raise machine.Failure(f"JetStream rejected a record: {answer!r}")
        return statistics.median(latencies) * 1000


def fetch() -> str:
    """Compiles the server, unless it is there. Returns its path."""
    program = machine.ROOT / f"build/bench/nats-{VERSION}/nats-server"
    if not program.exists():
        machine.need("go")
        machine.fetch("tests/tools/fetch.sh", "go")
        machine.run(["env", f"GOBIN={program.parent}", str(machine.ROOT / "build/tools/go/bin/go"), "install",
                     f"{MODULE}@{VERSION}"], machine.FETCH_SECONDS_MAX)
    return str(program)


def create(port: int, kind: str, name: str, settings: dict[str, object]) -> int:
    """Retries until the servers have found each other. Returns the number of the server that leads what it made."""
    subject = f"$JS.API.{kind.upper()}.CREATE.{name}"
    deadline = time.monotonic() + READY_SECONDS_MAX
    answer: Any = None
    while time.monotonic() < deadline:
        time.sleep(0.2)
        try:
            with contextlib.closing(Connection(port)) as connection:
                answer = json.loads(connection.request(subject, json.dumps(settings).encode()))
            if leader := answer.get("cluster", {}).get("leader"):
                return int(leader)
        except OSError as error:
            answer = error
    raise machine.Failure(f"JetStream created no {kind} within {READY_SECONDS_MAX} s. Last answer: {answer}")


def create_stream(port: int, name: str, **more: object) -> int:
    """In files, with a replica on each server. Returns the number of its leader."""
    return create(port, "stream", name,
                  {"name": name, "subjects": [name], "storage": "file", "num_replicas": SERVERS, **more})


def create_consumer(port: int, stream: str, name: str, **more: object) -> int:
    """A durable pull consumer with acknowledgments and the stream's replicas. Returns the number of its leader."""
    return create(port, "consumer", f"{stream}.{name}",
                  {"stream_name": stream, "config": {"durable_name": name, "ack_policy": "explicit", **more}})


@contextlib.contextmanager
def servers(program: str, data: pathlib.Path, synced: bool) -> Iterator[tuple[list[int], list[int]]]:
    """The ports for clients and the process ids of a new cluster."""
    with brokers.Workspace(data) as stack, open(stack.directory / "log", "wb") as log:
        ports = [stack.enter_context(brokers.reserved_port()) for _ in range(2 * SERVERS)]
        routes = [f"nats://127.0.0.1:{port}" for port in ports[SERVERS:]]
        settings = stack.directory / "settings"
        settings.write_text("jetstream { sync_interval: always }" if synced else "jetstream {}")
        pids = []
        for number in range(SERVERS):
            process = stack.enter_context(machine.start(
                [program, "--config", str(settings), "--name", str(number), "--addr", "127.0.0.1",
                 "--port", str(ports[number]), "--store_dir", f"{stack.directory}/{number}", "--cluster_name", "bench",
                 "--cluster", routes[number], "--routes", ",".join(routes)], log))
            stack.callback(process.kill)  # a clean stop would first sync data that is of no use
            pids.append(process.pid)
        yield ports[:SERVERS], pids


@contextlib.contextmanager
def running(program: str, data: pathlib.Path) -> Iterator[Connection]:
    """A connection to the leader of a new stream in files, which has a replica on each server."""
    with (servers(program, data, synced=False) as (ports, _),
          contextlib.closing(Connection(ports[create_stream(ports[0], STREAM)])) as connection):
        yield connection
