"""Three etcd servers on this machine, with their default settings. They sync each write."""

import contextlib
import http.client
import json
import pathlib
import shutil
from collections.abc import Iterator

import brokers
import machine

SERVERS = 3
ANSWER_SECONDS_MAX = 5


def fetch() -> str:
    """Installs conda-forge's server, unless it is there. Returns its path."""
    prefix = machine.ROOT / "build/bench/etcd"
    if not (prefix / "bin/etcd").exists():
        if not shutil.which("micromamba"):
            raise machine.Missing("micromamba is missing, which installs etcd. Or name a server with --etcd")
        machine.run(["micromamba", "create", "--yes", "--prefix", str(prefix), "--override-channels", "--channel",
                     "conda-forge", "etcd"], machine.FETCH_SECONDS_MAX)
    return str(prefix / "bin/etcd")


def version(program: str) -> str:
    return machine.run([program, "--version"]).split()[2]


def _leads(address: str) -> bool:
    with (contextlib.suppress(OSError),
          contextlib.closing(http.client.HTTPConnection(address, timeout=ANSWER_SECONDS_MAX)) as connection):
        connection.request("POST", "/v3/maintenance/status", "{}")
        status = json.load(connection.getresponse())
        return "leader" in status and status["leader"] == status["header"]["member_id"]
    return False


def leader(addresses: list[str]) -> str:
    """Waits until there is one."""
    return brokers.wait_for("a leader of etcd", lambda: next(filter(_leads, addresses), ""))


@contextlib.contextmanager
def servers(program: str, data: pathlib.Path | None) -> Iterator[tuple[list[str], list[int]]]:
    """The addresses for clients and the process ids of a new cluster, which has a leader."""
    with brokers.Workspace(data) as stack, open(stack.directory / "log", "wb") as log:
        addresses = [f"127.0.0.1:{stack.enter_context(brokers.reserved_port())}" for _ in range(2 * SERVERS)]
        clients, peers = addresses[:SERVERS], addresses[SERVERS:]
        members = ",".join(f"{number}=http://{peer}" for number, peer in enumerate(peers))
        pids = []
        for number, (client, peer) in enumerate(zip(clients, peers, strict=True)):
            process = stack.enter_context(machine.start(
                [program, f"--name={number}", f"--data-dir={stack.directory}/{number}", f"--initial-cluster={members}",
                 f"--listen-client-urls=http://{client}", f"--advertise-client-urls=http://{client}",
                 f"--listen-peer-urls=http://{peer}", f"--initial-advertise-peer-urls=http://{peer}",
                 "--logger=zap", "--log-level=error"], log))
            stack.callback(process.kill)
            pids.append(process.pid)
        leader(clients)
        yield clients, pids
