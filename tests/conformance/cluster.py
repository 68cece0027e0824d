"""The brokers of one case, each behind a proxy that clients can't tell from it, and that can lose answers."""

from __future__ import annotations

import contextlib
import os
import pathlib
import re
import signal
import socket
import threading

import brokers
from driver import Json

# Few threads, since many clusters run at once. The timeouts are the default ones: shorter ones fence healthy brokers on
# a busy machine.
SMALL = ["--threads.shards=2", "--threads.io=1"]
LOOPBACK = "127.0.0.1"
REMEMBERED_BYTES = 1 << 20  # of the last requests that passed a proxy


class Proxy:
    """Forwards connections to a broker. A case can change the broker, for the connections that follow."""

    def __init__(self, broker: brokers.Broker, host: str) -> None:
        self.broker = broker
        self.loses_answers = False
        self.loses_after = b""  # answers are lost from the first request that has these bytes
        self.refuses = False  # new connections end at once
        self.refused = 0
        self.request_bytes = 0
        self.answer_bytes = 0
        self._lock = threading.Lock()
        self._open: set[socket.socket] = set()
        self._requests = bytearray()
        self._flows = threading.Event()
        self._port = int(broker.reserve_address().split(":")[1])
        self._listener: socket.socket | None = None
        self.address = f"{host}:{self._port}"
        self.restore()

    def has_carried(self, text: str) -> bool:
        """Whether one of the last requests has the text."""
        with self._lock:
            return text.encode() in self._requests

    def stall(self) -> None:
        """Connections are accepted and stay open, but their bytes wait until restore()."""
        self._flows.clear()

    def restore(self) -> None:
        """Undoes stall() and close()."""
        self._flows.set()
        if self._listener is None:
            self._listener = socket.create_server((LOOPBACK, self._port))
            threading.Thread(target=self._accept, args=(self._listener,), daemon=True).start()

    def break_connections(self) -> None:
        """Ends all connections, and forwards answers again."""
        with self._lock:
            for side in self._open:
                with contextlib.suppress(OSError):
                    side.shutdown(socket.SHUT_RDWR)
            self.loses_answers = False

    def close(self) -> None:
        """Ends all connections, and the kernel refuses new ones."""
        if self._listener is not None:
            self._listener.shutdown(socket.SHUT_RDWR)
            self._listener.close()
            self._listener = None
        self.break_connections()
        self._flows.set()

    def _accept(self, listener: socket.socket) -> None:
        while True:
            try:
                client, _ = listener.accept()
            except OSError:
                return
            if self.refuses:
                self.refused += 1
                client.close()
                continue
            try:
                broker = self.broker.connect("client")
                broker.settimeout(None)
            except OSError:  # the broker is down: the client sees a connection that ends at once
                client.close()
                continue
            with self._lock:
                self._open |= {client, broker}
            for source, sink, answers in ((client, broker, False), (broker, client, True)):
                source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=self._forward, args=(source, sink, answers), daemon=True).start()

    def _forward(self, source: socket.socket, sink: socket.socket, answers: bool) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 18):
                with self._lock:
                    if answers:
                        self.answer_bytes += len(data)
                    else:
                        self.request_bytes += len(data)
                        self._requests += data
                        del self._requests[:-REMEMBERED_BYTES]
                        if self.loses_after and self.loses_after in data:
                            self.loses_answers, self.loses_after = True, b""
                self._flows.wait()
                if not (answers and self.loses_answers):
                    sink.sendall(data)
        for side in (source, sink):
            with contextlib.suppress(OSError):
                side.shutdown(socket.SHUT_RDWR)
        if answers:
            with self._lock:
                self._open -= {source, sink}


class Cluster(brokers.Cluster):
    def __init__(self, build: pathlib.Path, size: int, host: str, *flags: str) -> None:
        """`host`: the name of the loopback address that the brokers tell their clients."""
        brokers.use_build(build)
        super().__init__(size, *SMALL, *flags, kafka=True)
        self.proxies = {broker: self.add_proxy(broker, host) for broker in self.brokers}
        for broker, proxy in self.proxies.items():
            broker.flags.append(f"--advertised.client={proxy.address}")
        self._frozen: set[brokers.Broker] = set()
        self.callback(self.thaw)

    @property
    def bootstrap(self) -> list[str]:
        return [proxy.address for broker, proxy in self.proxies.items() if broker.up]

    @property
    def addresses(self) -> str:
        """For the command line, which passes no proxy unless it reads or writes records."""
        return ",".join(broker.client for broker in self._answering())

    def add_proxy(self, broker: brokers.Broker, host: str = LOOPBACK) -> Proxy:
        """An address that no broker tells its clients, like a forwarded port."""
        return self.enter_context(contextlib.closing(Proxy(broker, host)))

    def lose_answers(self) -> None:
        for proxy in self.proxies.values():
            proxy.loses_answers = True

    def break_connections(self) -> None:
        for proxy in self.proxies.values():
            proxy.break_connections()

    def freeze(self, broker: brokers.Broker) -> None:
        """The broker's connections stay open, and the kernel accepts new ones, but nothing is answered."""
        self._frozen.add(broker)
        broker.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, broker.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def thaw(self) -> None:
        while self._frozen:
            self._frozen.pop().process.send_signal(signal.SIGCONT)

    def is_healthy(self) -> bool:
        for broker in self.brokers:
            broker.check()
        return brokers.run(self.addresses, "cluster", "health").returncode == 0

    def controller(self) -> brokers.Broker:
        return self.brokers[int(self.ask("cluster", "info")["controller_id"]) - 1]

    def leaders(self, topic: str) -> list[brokers.Broker]:
        """By partition. This waits for the leaders' proxies."""
        partitions = self.ask("topic", "describe", topic)["topics"][0]["partitions"]
        return [self.brokers[entry["leader"] - 1] for entry in partitions]

    def group(self, name: str) -> Json:
        described: Json = self.ask("group", "describe", name)["groups"][0]
        return described

    def coordinator(self, group: str) -> brokers.Broker:
        return self.brokers[int(self.group(group)["coordinator_broker_id"]) - 1]

    def owners(self, group: str) -> set[str]:
        """The members that have partitions."""
        return {offset["member_id"] for offset in self.group(group)["offsets"]} - {""}

    def await_records(self, topic: str, count: int) -> list[Json]:
        """All records, once there are at least so many. Readers see a transaction a moment after its answer."""
        records: list[Json] = []

        def are_there() -> bool:
            records[:] = self.records(topic)
            return len(records) >= count

        brokers.wait_for(lambda: f"{count} records in {topic}, which has {len(records)}", are_there)
        return records

    def stored(self, topic: str) -> int:
        """How many records the leaders have, by their metrics: this passes no proxy."""
        pattern = rf'catamaran_partition_log_end_offset{{[^}}]*topic="{re.escape(topic)}"[^}}]*}} (\d+)'
        texts = [broker.get("/metrics/detail")[1] for broker in self._answering()]
        return max(sum(int(end) for end in re.findall(pattern, text)) for text in texts)

    def high_watermark(self, leader: brokers.Broker, topic: str, partition: int) -> int:
        """How many records all in-sync replicas have. This passes no proxy."""
        name = f'catamaran_partition_high_watermark{{topic="{topic}",partition="{partition}"}} '
        lines = leader.get("/metrics/detail")[1].splitlines()
        return next((int(line.removeprefix(name)) for line in lines if line.startswith(name)), 0)

    def _answering(self) -> list[brokers.Broker]:
        return [broker for broker in self.brokers if broker.up and broker not in self._frozen]
