"""Connections to the brokers: any broker serves every call."""

from __future__ import annotations

import contextlib
import copy
import math
import random
import re
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple, Protocol, TypeVar, Union, cast

import grpc
from google.protobuf.message import Message

from catamaran import _proto
from catamaran._forks import ForkCheck
from catamaran.errors import ACCESS_REASONS, UNKNOWN, CatamaranError, describe, from_rpc, is_final, make_error
from catamaran.security import BAD_TOKEN, NO_TOKEN, Credentials, Security

Request = TypeVar("Request", bound=Message)
Response = TypeVar("Response", bound=Message)
Bootstrap = Union[str, Iterable[str]]

CLIENT_ID = "catamaran-python"
CONNECT_SECONDS_MAX = 3.0
RETRY_SECONDS_MIN = 0.05
RETRY_SECONDS_MAX = 1.0
SILENCE_SECONDS = 5.0  # then a call or a stream is tried at another broker
SILENCE_SECONDS_MAX = 30.0  # the limit doubles up to this
TRANSFER_BYTES_PER_SECOND = 8 << 20  # a call gets one more second for so many bytes
TABLE_WRITE_SECONDS_MAX = 90.0  # a table remembers a request id for two minutes: a later attempt could be stored again
SHUN_SECONDS = 30.0  # for so long, a broker that was silent is tried only if there is no other
LEARN_SECONDS = 300.0  # the brokers of a cluster seldom change
LEARN_TIMEOUT_SECONDS = 5.0  # then they are asked for again

# docs/develop/consuming.md has the reasons of the first six.
# The others make gRPC connect soon after a broker has restarted.
OPTIONS = [
    ("grpc.max_receive_message_length", -1),
    ("grpc.keepalive_time_ms", 20_000),
    ("grpc.keepalive_timeout_ms", 10_000),
    ("grpc.http2.ping_timeout_ms", 10_000),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.enable_http_proxy", 0),
    ("grpc.initial_reconnect_backoff_ms", 50),
    ("grpc.max_reconnect_backoff_ms", 1_000),
    ("grpc.min_reconnect_backoff_ms", int(CONNECT_SECONDS_MAX * 1000)),
    ("grpc.use_local_subchannel_pool", 1),
]

# gRPC tells these causes apart only in its texts.
_HANDSHAKE_FAILED = re.compile("SSL_ERROR_SSL|Hostname Verification|is not in peer certificate")
_CLOSED_AT_ONCE = re.compile("failed to connect.*(closed|reset|End of TCP|Broken pipe|handshake)", re.IGNORECASE)
_NOT_CONNECTED = re.compile("failed to connect|DNS resolution|errors resolving", re.IGNORECASE)
_TOO_LARGE = re.compile("RESOURCE_EXHAUSTED.*larger than max")  # the broker's gRPC didn't pass the request on
_BUSY_REASONS = {"OVERLOADED", "QUOTA_EXCEEDED"}


class Connection(NamedTuple):
    address: str
    channel: grpc.Channel
    metadata: tuple[tuple[str, str], ...]  # of each call


class Failure(NamedTuple):
    """Of one attempt. `error` is None if the connection failed."""

    error: CatamaranError | None
    text: str

    @property
    def is_unknown(self) -> bool:
        """Whether the request might have taken effect."""
        return self.error.outcome == UNKNOWN if self.error else not _NOT_CONNECTED.search(self.text)

    @property
    def cause(self) -> str:
        """The text without the broker's verdict, which doesn't hold for earlier attempts."""
        return self.text.partition(" The request was rejected")[0]

    def after(self, timeout: float) -> CatamaranError:
        """The error of a call that ends with this attempt, and that has surely changed nothing."""
        text = f"No broker answered within {timeout:g} s. Last error: {self.text}"
        return self.error or make_error("DEADLINE_EXCEEDED", text)


class Backoff:
    """The pauses between attempts: none until all brokers were tried. Each is twice as long as the last, and random."""

    def __init__(self, brokers: Brokers) -> None:
        self._brokers = brokers
        self.reset()

    def reset(self) -> None:
        self._next = RETRY_SECONDS_MIN
        self._failures = 0

    def seconds(self, error: CatamaranError | None = None) -> float:
        """The pause after a failure. It's at least as long as the broker asks for."""
        self._failures += 1
        attempts = 1 if error and error.reason == "LOGIN_EXPIRED" else self._brokers.count()  # the broker stays
        if self._failures <= attempts and not (error and error.reason in _BUSY_REASONS):
            return 0
        self._failures = 1
        pause, self._next = self._next, min(self._next * 2, RETRY_SECONDS_MAX)
        return max(pause * random.uniform(0.5, 1), error.retry_delay if error else 0)


def call_seconds(size: int) -> float:
    """The limit for the first attempt of a call that carries so many bytes."""
    return SILENCE_SECONDS + size // TRANSFER_BYTES_PER_SECOND


def parse(bootstrap: Bootstrap) -> list[str]:
    text = bootstrap if isinstance(bootstrap, str) else ",".join(bootstrap)
    addresses = [address.strip() for address in text.split(",") if address.strip()]
    if not addresses:
        raise ValueError("bootstrap isn't valid: use one or more addresses, such as localhost:7400")
    for address in addresses:
        match = re.fullmatch(r"(?:\[[^\[\]]+\]|[^\s:/\[\]]+):([0-9]{1,5})", address)
        if match is None or not 0 < int(match[1]) < 1 << 16:
            raise ValueError(f'"{address}" isn\'t a valid address: use host:port, such as localhost:7400')
    return addresses


def _from_login(failure: grpc.RpcError) -> CatamaranError | None:
    """The error of a call that wasn't sent, since it got no valid token."""
    text = describe(failure)
    for start, reason in ((NO_TOKEN, "LOGIN_EXPIRED"), (BAD_TOKEN, "UNAUTHENTICATED")):
        if start in text:
            return make_error(reason, text[text.index(start) :])
    return None


def _is_about_the_request(error: CatamaranError) -> bool:
    """Whether another broker would answer the same."""
    return error.reason == "LOGIN_EXPIRED" or is_final(error)


def _is_from_another_cluster(error: CatamaranError) -> bool:
    """Only the metadata tells this refusal from a partition without a leader. Both lead to the next address."""
    return error.reason == "LEADER_UNKNOWN" and "other_cluster" in error.metadata


def _with_wait(request: Request, seconds: float) -> Request:
    shortened: Any = copy.deepcopy(request)
    shortened.max_wait_ms = min(math.ceil(seconds * 1000), shortened.max_wait_ms)
    return cast(Request, shortened)


class Brokers:
    """One channel to each broker. Calls go to the current broker, unless they name an address. Thread-safe.

    The given addresses are the start. The brokers report those of the others, which might not be reachable from here.
    After a failure, the address that failed longest ago is next. A given one follows a reported one that was
    unreachable. A call to a reported address names the cluster, so that a broker of another one refuses it.
    """

    def __init__(
        self, bootstrap: Bootstrap, options: Iterable[tuple[str, object]], security: Security | None, client_id: str
    ) -> None:
        addresses = parse(bootstrap)
        if not re.fullmatch(r"[!-~]{1,64}", client_id):
            raise ValueError(f'client_id "{client_id}" isn\'t valid: use 1 to 64 visible ASCII characters')
        self._metadata = (("catamaran-client-id", client_id),)
        self._credentials = None if security is None else Credentials(security)
        self._given = random.sample(addresses, len(addresses))
        self._learned: list[str] = []  # without the given ones
        self._failed_at: dict[str, float] = {}  # in the future while a broker is shunned
        self._learn_at = 0.0
        self._unreached: set[str] = set()  # since a broker last answered
        self._options = [*OPTIONS, *options]
        self._lock = threading.Lock()
        self._channels: dict[str, grpc.Channel] = {}
        self._current = self._given[0]
        self._cluster_id = ""  # of the brokers that have reported the other addresses
        self.is_closed = False
        self.fork = ForkCheck()

    def count(self) -> int:
        return len(self._given) + len(self._learned)

    def connect(self, address: str | None = None, cluster_id: str = "") -> Connection:
        """To an address that a broker of this cluster has named, by default to the current broker. It doesn't wait."""
        self.fork.check()
        self.learn()
        return self._connect(address, cluster_id)

    def _connect(self, address: str | None = None, cluster_id: str = "") -> Connection:
        with self._lock:
            if self.is_closed:
                raise RuntimeError("the client is closed")
            if self._credentials is not None and self._credentials.reload():
                self._channels.clear()  # gRPC closes each one after its last call
            address, cluster_id = address or self._current, cluster_id or self._cluster_id
            if address not in self._channels:
                open_channel = grpc.insecure_channel if self._credentials is None else self._credentials.open
                self._channels[address] = open_channel(address, self._options)
            expected = (("catamaran-cluster-id", cluster_id),) if cluster_id and address not in self._given else ()
            return Connection(address, self._channels[address], self._metadata + expected)

    def learn(self) -> None:
        """Asks for the addresses of all brokers if it's time to, without waiting. Owners of long streams call this."""
        now = time.monotonic()
        with self._lock:
            if self.is_closed or now < self._learn_at:
                return
            self._learn_at = now + LEARN_TIMEOUT_SECONDS
        self.ask_metadata(_proto.GetMetadataRequest(), self._on_metadata)

    def ask_metadata(
        self, request: _proto.GetMetadataRequest, on_answer: Callable[[_proto.GetMetadataResponse], object]
    ) -> None:
        """Asks the current broker without waiting. `on_answer` runs on a thread of gRPC, and only after a success."""

        def on_done(call: Any) -> None:
            if not call.cancelled() and call.exception() is None:
                on_answer(call.result())

        method, response = "ClusterService/GetMetadata", _proto.GetMetadataResponse
        with contextlib.suppress(RuntimeError, ValueError):  # closed meanwhile
            self.start(self._connect(), method, request, response, LEARN_TIMEOUT_SECONDS).add_done_callback(on_done)

    def _on_metadata(self, metadata: _proto.GetMetadataResponse) -> None:
        with self._lock:
            self._learn_at = time.monotonic() + LEARN_SECONDS
            self._unreached.clear()
            self._cluster_id = metadata.cluster_id or self._cluster_id
            learned = {broker.address for broker in metadata.brokers if broker.address} - set(self._given)
            if learned != set(self._learned):
                self._learned = random.sample(sorted(learned), len(learned))
                self._failed_at = {one: at for one, at in self._failed_at.items() if one in [*self._given, *learned]}

    def on_failure(
        self, connection: Connection, failure: grpc.RpcError, stays: bool = False
    ) -> tuple[CatamaranError | None, str]:
        """Returns the error, or None if the connection failed, and a text in both cases.

        Later calls use the next broker, unless they already do, or the caller `stays`.
        """
        error, address = from_rpc(failure) or _from_login(failure), connection.address
        code = getattr(failure, "code", lambda: None)()
        is_silent = error is None and code in (grpc.StatusCode.CANCELLED, grpc.StatusCode.DEADLINE_EXCEEDED)
        with self._lock:
            if error is not None:
                self._unreached.clear()
                text = str(error)
            else:
                self._unreached.add(address)
                error, text = self._explain(address, failure)
                if is_silent:
                    text = f"{address} didn't answer in time"
                    if self._credentials is not None and self._credentials.login.failure:  # it might be what is slow
                        text += f". {self._credentials.login.failure}"
                if self._channels.get(address) is connection.channel:
                    del self._channels[address]  # a new channel connects at once, whatever gRPC's own backoff is
            if not (error and (stays or _is_about_the_request(error))):
                self._leave(address, is_silent, is_unreached=error is None or _is_from_another_cluster(error))
        return error, text

    def is_unreachable(self) -> bool:
        """Whether the connection to every broker has failed since one last answered."""
        with self._lock:
            return self._is_none_reached()

    def _is_none_reached(self) -> bool:
        """Needs the lock."""
        return self._unreached.issuperset([*self._given, *self._learned])

    def _leave(self, address: str, is_silent: bool, is_unreached: bool) -> None:
        """Needs the lock."""
        now = time.monotonic()
        self._failed_at[address] = max(now + (SHUN_SECONDS if is_silent else 0), self._failed_at.get(address, 0))
        if address != self._current:
            return
        given = [one for one in self._given if self._failed_at.get(one, 0) <= now]
        others = given if given and is_unreached and address in self._learned else [*self._given, *self._learned]
        if is_unreached:  # then a shunned broker is better than none
            others = [one for one in others if one != address] or others
        port = address[address.rindex(":") :]  # an address with the same one might be another name of that broker
        self._current = min(others, key=lambda one: (self._failed_at.get(one, 0), one.endswith(port)))
        self._learn_at = 0.0

    def _explain(self, address: str, failure: grpc.RpcError) -> tuple[CatamaranError | None, str]:
        """A failure without a reason. Needs the lock."""
        text = f"{address}: {describe(failure)}"
        if _HANDSHAKE_FAILED.search(text):
            text = f"The TLS handshake failed. Check the CA, the server name and that the port uses TLS. Cause: {text}"
            # One broker with a bad certificate is like one that is down.
            return make_error("TLS_FAILED", text) if self._is_none_reached() else None, text
        if _CLOSED_AT_ONCE.search(text):
            text += ". Check that both sides use TLS or neither does, and the client's certificate"
        return None, text

    def close(self) -> None:
        if self.fork.is_forked:
            return
        self.fork.close()
        with self._lock:
            self.is_closed = True
            channels = list(self._channels.values())
        for channel in channels:
            channel.close()

    def call(
        self,
        method: str,
        request: Request,
        response: type[Response],
        timeout: float,
        changes: bool = False,
        at_most_once: bool = False,
        wait: float = 0,
    ) -> Response:
        """Calls any broker until one answers.

        changes: a call without an answer might have changed something.
        at_most_once: such a call isn't sent again, since it could change something else by then.
        wait: the request's `max_wait_ms` in seconds. It's added to `timeout`, and all attempts share it.
        """
        is_table_write = method == "TableService/WriteKeys"
        wait_end = time.monotonic() + wait
        deadline = wait_end + (min(timeout, TABLE_WRITE_SECONDS_MAX) if is_table_write else timeout)
        backoff = Backoff(self)
        # Without an id, an overdue attempt of a change could take effect after a later change. So it's waited for.
        has_id = hasattr(request, "request_id")
        limit = SILENCE_SECONDS if has_id or not changes else timeout
        in_doubt = was_sent = False  # of an attempt with an unknown outcome
        while True:
            started = time.monotonic()
            wait_left = max(wait_end - started, 0)
            sent = _with_wait(request, wait_left) if wait else request
            answer = self.attempt(method, sent, response, min(limit + wait_left, deadline - started))
            if not isinstance(answer, Failure):
                return answer
            error = answer.error
            is_unknown = error is None or (not at_most_once and error.reason == "OUTCOME_UNKNOWN")
            refusal = error if error and not error.retriable and not is_unknown else None
            # With a request id, a refusal holds for earlier attempts, unless they changed the caller's own access.
            # A table doesn't remember its refusals, so an earlier attempt can still be stored.
            leaves_doubt = refusal and was_sent and (not has_id or is_table_write or refusal.reason in ACCESS_REASONS)
            if leaves_doubt or (at_most_once and answer.is_unknown):
                raise make_error("OUTCOME_UNKNOWN", f"The change might have been made. Last error: {answer.cause}")
            if refusal:
                raise refusal
            if changes and is_unknown:
                in_doubt, was_sent = True, was_sent or answer.is_unknown
            limit = max(limit, 2 * (time.monotonic() - started - wait_left))
            pause = backoff.seconds(error)
            if time.monotonic() + pause < deadline:
                time.sleep(pause)
            elif in_doubt:
                raise make_error("OUTCOME_UNKNOWN", f"The change might have been made. Last error: {answer.text}")
            else:
                raise answer.after(timeout + wait)

    def attempt(self, method: str, request: Request, response: type[Response], timeout: float) -> Response | Failure:
        """Calls the current broker once."""
        connection = self.connect()
        future = self.start(connection, method, request, response, max(timeout, 0.001))
        try:
            return future.result()
        except grpc.RpcError as failure:
            error, text = self.on_failure(connection, failure)
            if error is None and _TOO_LARGE.search(text):
                error = make_error("REQUEST_TOO_LARGE", text)
            elif error is None and getattr(failure, "code", lambda: None)() == grpc.StatusCode.UNIMPLEMENTED:
                text = f"The broker at {connection.address} is too old for {method}. Upgrade the cluster."
                error = make_error("NOT_SUPPORTED", text)
            return Failure(error, text)
        except BaseException:  # KeyboardInterrupt
            future.cancel()
            raise

    def start(
        self, connection: Connection, method: str, request: Request, response: type[Response], timeout: float
    ) -> grpc.Future[Response]:
        """Starts one attempt of a call."""
        call: grpc.UnaryUnaryMultiCallable[Request, Response] = connection.channel.unary_unary(
            f"/catamaran.v1.{method}",
            request_serializer=type(request).SerializeToString,
            response_deserializer=response.FromString,
        )
        return call.future(request, timeout=timeout, metadata=connection.metadata)

    def stream(self, connection: Connection, method: str, requests: Iterator[bytes]) -> Call:
        open_call: grpc.StreamStreamMultiCallable[bytes, bytes]
        open_call = connection.channel.stream_stream(f"/catamaran.v1.{method}")
        return open_call(requests, metadata=connection.metadata)


class Call(Protocol):
    """A call whose responses are read one by one. Any thread can cancel it."""

    def __iter__(self) -> Iterator[bytes]: ...

    def cancel(self) -> bool: ...
