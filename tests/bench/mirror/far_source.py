"""A proxy that makes a cluster with Kafka's protocol seem far away."""

import contextlib
import queue
import socket
import threading
import time

LOOPBACK = "127.0.0.1"
SIZE_BYTES = 4
METADATA_BYTES_MAX = 64 << 10  # larger frames have records, and pass unchanged


class FarSource(contextlib.AbstractContextManager["FarSource"]):
    """Listens on one port for each broker, and delays each frame by half of the round trip.

    It replaces the ports that the brokers advertise by its own. It limits neither the bandwidth nor the bytes in
    flight, as TCP's windows would.
    """

    def __init__(self, addresses: str, round_trip_seconds: float) -> None:
        self._delay = round_trip_seconds / 2
        self._listeners: list[socket.socket] = []
        self._renames: dict[bytes, bytes] = {}
        own = []
        for address in addresses.split(","):
            host, port = address.rsplit(":", 1)
            listener = socket.create_server((LOOPBACK, 0))
            own_port = listener.getsockname()[1]
            self._listeners.append(listener)
            self._renames[host.encode() + int(port).to_bytes(4)] = host.encode() + own_port.to_bytes(4)
            own.append(f"{host}:{own_port}")
            threading.Thread(target=self._accept, args=(listener, (host, int(port))), daemon=True).start()
        self.addresses = ",".join(own)

    def __exit__(self, *_: object) -> None:
        for listener in self._listeners:
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()

    def _accept(self, listener: socket.socket, address: tuple[str, int]) -> None:
        with contextlib.suppress(OSError):
            while True:
                client = listener.accept()[0]
                broker = socket.create_connection(address)
                for source, sink in ((client, broker), (broker, client)):
                    sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    frames: queue.Queue[tuple[float, bytes] | None] = queue.Queue()
                    threading.Thread(target=self._receive, args=(source, frames), daemon=True).start()
                    threading.Thread(target=self._send, args=(sink, frames), daemon=True).start()

    def _receive(self, source: socket.socket, frames: "queue.Queue[tuple[float, bytes] | None]") -> None:
        with contextlib.suppress(OSError), source.makefile("rb") as stream:
            while size := stream.read(SIZE_BYTES):
                frame = size + stream.read(int.from_bytes(size))
                if len(frame) <= METADATA_BYTES_MAX:
                    for theirs, ours in self._renames.items():
                        frame = frame.replace(theirs, ours)
                frames.put((time.monotonic() + self._delay, frame))
        frames.put(None)

    @staticmethod
    def _send(sink: socket.socket, frames: "queue.Queue[tuple[float, bytes] | None]") -> None:
        with sink, contextlib.suppress(OSError):
            for due, frame in iter(frames.get, None):
                time.sleep(max(0.0, due - time.monotonic()))
                sink.sendall(frame)
            sink.shutdown(socket.SHUT_RDWR)
