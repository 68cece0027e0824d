"""The brokers of one case, each behind a proxy that clients can't tell from it, and that can lose answers."""

from __future__ import annotations

import contextlib
import pathlib
import re
import socket
import threading

import brokers

FAST = ["--cluster.session_timeout_ms=1000", "--quorum.election_timeout_ms=300"]


class Proxy:
    """Forwards connections to a broker. Its address is the one that the broker tells its clients."""

    def __init__(self, broker: brokers.Broker) -> None:
        self._broker = broker
        self.loses_answers = False
        self._lock = threading.Lock()
        self._open: set[socket.socket] = set()
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        broker.flags.append(f"--advertised.client={self.address}")
        threading.Thread(target=self._accept, daemon=True).start()

    def break_connections(self) -> None:
        """Ends all connections, and forwards answers again."""
        self.loses_answers = False
        with self._lock:
            for side in self._open:
                with contextlib.suppress(OSError):
                    side.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self._listener.close()
        self.break_connections()

    def _accept(self) -> None:
        while True:
            try:
                client, _ = self._listener.accept()
            except OSError:
                return
            try:
                broker = self._broker.connect("client")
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
                if not (answers and self.loses_answers):
                    sink.sendall(data)
        for side in (source, sink):
            with contextlib.suppress(OSError):
                side.shutdown(socket.SHUT_RDWR)
        if answers:
            with self._lock:
                self._open -= {source, sink}


class Cluster(brokers.Cluster):
    def __init__(self, build: pathlib.Path, size: int) -> None:
        brokers.use_build(build)
        super().__init__(size, *FAST)
        self.proxies = [self.enter_context(contextlib.closing(Proxy(broker))) for broker in self.brokers]

    @property
    def bootstrap(self) -> list[str]:
        return [proxy.address for proxy, broker in zip(self.proxies, self.brokers, strict=True) if broker.up]

    def stored(self, topic: str) -> int:
        """How many records the leaders have, by their metrics: this passes no proxy."""
        pattern = rf'catamaran_partition_log_end_offset{{[^}}]*topic="{re.escape(topic)}"[^}}]*}} (\d+)'
        texts = [broker.get("/metrics/detail")[1] for broker in self.brokers if broker.up]
        return max(sum(int(end) for end in re.findall(pattern, text)) for text in texts)
