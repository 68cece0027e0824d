"""What produce.py, consume.py and work.py share: a stream that outlives its broker.

With the variable CATAMARAN_CLIENT_CA, it uses TLS. With CATAMARAN_USER and CATAMARAN_PASSWORD, it also logs in.
"""

import base64
import itertools
import os
import pathlib
import queue
import signal
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any

import grpc

OPTIONS = [
    ("grpc.max_receive_message_length", -1),  # else 4 MiB, and a larger record could never be read
    # Without pings a stream to a machine that has vanished would never end.
    ("grpc.keepalive_time_ms", 20_000),
    ("grpc.keepalive_timeout_ms", 10_000),
    ("grpc.http2.ping_timeout_ms", 10_000),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.enable_http_proxy", 0),
]
RETRY_PAUSE_SECONDS = 0.5


def connect(address: str) -> grpc.Channel:
    if "CATAMARAN_CLIENT_CA" not in os.environ:
        return grpc.insecure_channel(address, OPTIONS)
    authorities = pathlib.Path(os.environ["CATAMARAN_CLIENT_CA"]).read_bytes()
    return grpc.secure_channel(address, grpc.ssl_channel_credentials(authorities), OPTIONS)


def login() -> list[tuple[str, str]]:
    """The metadata of each call."""
    if "CATAMARAN_USER" not in os.environ:
        return []
    if "CATAMARAN_CLIENT_CA" not in os.environ:
        sys.exit("a login needs TLS: set CATAMARAN_CLIENT_CA")
    secret = f"{os.environ['CATAMARAN_USER']}:{os.environ['CATAMARAN_PASSWORD']}"
    return [("authorization", f"Basic {base64.b64encode(secret.encode()).decode()}")]


class Stream:
    """A stream to any broker. When it breaks, it's opened again on the next one, without a limit.

    `addresses` has commas between them. `method` returns the method of a generated stub for a channel.
    Only the main thread and its signal handlers use a stream.
    """

    def __init__(self, addresses: str, method: Callable[[grpc.Channel], Any]) -> None:
        # The statuses after which another attempt can succeed.
        self.retried = {grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED,
                        grpc.StatusCode.RESOURCE_EXHAUSTED, grpc.StatusCode.CANCELLED}
        self._addresses = itertools.cycle(addresses.split(","))
        self._method = method
        self._requests: queue.SimpleQueue[object] = queue.SimpleQueue()  # None half-closes the stream
        self._is_handling = False  # the caller of `responses` has one
        self._is_closing = False

    def responses(self, opening: Callable[[], Iterable[object]]) -> Iterator[Any]:
        """Ends once the stream is closed. `opening` returns the requests with which a new stream begins."""
        while not self._is_closing:
            try:
                yield from self._run(opening())
            except grpc.RpcError as error:
                if self._is_closing:
                    return
                # gRPC itself refuses a message that is far too large, also with RESOURCE_EXHAUSTED.
                if error.code() not in self.retried or "larger than max" in (error.details() or ""):
                    sys.exit(error.details())
                print("retrying:", error.details(), file=sys.stderr, flush=True)
                time.sleep(RETRY_PAUSE_SECONDS)

    def send(self, request: object) -> None:
        """The request is lost if the stream breaks."""
        self._requests.put(request)

    def close(self) -> None:
        """The response that is being handled can still get its reply. Later ones are dropped."""
        self._is_closing = True
        if not self._is_handling:
            self.send(None)

    def close_on_signals(self) -> None:
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, lambda *_: self.close())

    def _run(self, opening: Iterable[object]) -> Iterator[Any]:
        self._requests = queue.SimpleQueue()
        for request in opening:
            self.send(request)
        try:
            with connect(next(self._addresses)) as channel:
                for response in self._method(channel)(iter(self._requests.get, None), metadata=login()):
                    self._is_handling = True
                    if not self._is_closing:
                        yield response
                    self._is_handling = False
                    if self._is_closing:
                        self.send(None)  # The broker handles the last requests, and then ends the stream.
        finally:
            self.send(None)  # ends gRPC's thread that waits for requests
