"""Makes an HTTP server on loopback as slow to answer as a distant one."""

import contextlib
import fcntl
import os
import socket
import socketserver
import threading
import time
from collections.abc import Iterator

PIECE_BYTES = 1 << 20
METHODS = (b"GET /", b"PUT /", b"DELETE /")


def _pass_answers(server: socket.socket, client: socket.socket) -> None:
    """The bytes stay in the kernel."""
    out, into = os.pipe()
    fcntl.fcntl(into, fcntl.F_SETPIPE_SZ, PIECE_BYTES)
    with contextlib.suppress(OSError):
        while left := os.splice(server.fileno(), into, PIECE_BYTES):
            while left:
                left -= os.splice(out, client.fileno(), left)
        client.shutdown(socket.SHUT_RDWR)
    os.close(out)
    os.close(into)


@contextlib.contextmanager
def delaying(port: int, seconds: float) -> Iterator[int]:
    """Yields the proxy's port. A client must await each answer, so that the next request begins a read."""
    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with socket.create_connection(("127.0.0.1", port)) as server:
                for each in (server, self.request):
                    each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                answers = threading.Thread(target=_pass_answers, args=(server, self.request), daemon=True)
                answers.start()
                with contextlib.suppress(OSError):
                    while piece := self.request.recv(1 << 16):
                        if piece.startswith(METHODS):
                            time.sleep(seconds)
                        server.sendall(piece)
                    server.shutdown(socket.SHUT_RDWR)
                answers.join()

    class Server(socketserver.ThreadingTCPServer):
        daemon_threads = True
        request_queue_size = 256

    with Server(("127.0.0.1", 0), Handler) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        try:
            yield proxy.server_address[1]
        finally:
            proxy.shutdown()
