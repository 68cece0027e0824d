"""A gRPC server whose answers a test decides."""

from __future__ import annotations

import queue
import threading
from collections.abc import Callable, Iterator
from concurrent import futures
from typing import Any

import grpc

from catamaran import _proto

WAIT_SECONDS = 20.0  # until a test fails
STREAMS: dict[str, Any] = {
    "ProducerService/ProduceSession": _proto.ProduceSessionRequest,
    "GroupService/Consume": _proto.ConsumeRequest,
    "QueueService/Receive": _proto.ReceiveRequest,
}
CALLS: dict[str, Any] = {
    "ClusterService/GetMetadata": _proto.GetMetadataRequest,
    "ConsumerService/Fetch": _proto.FetchRequest,
    "GroupService/DeleteGroup": _proto.DeleteGroupRequest,
    "GroupService/DescribeGroup": _proto.DescribeGroupRequest,
    "QueueService/CreateQueue": _proto.CreateQueueRequest,
    "QueueService/RedriveQueue": _proto.RedriveQueueRequest,
    "SecurityService/CreateAcls": _proto.CreateAclsRequest,
    "SecurityService/DeleteAcls": _proto.DeleteAclsRequest,
    "SecurityService/UpdateQuota": _proto.UpdateQuotaRequest,
    "SecurityService/UpdateUser": _proto.UpdateUserRequest,
    "TopicService/CreateTopic": _proto.CreateTopicRequest,
    "TopicService/GetTopic": _proto.GetTopicRequest,
    "TopicService/ListTopics": _proto.ListTopicsRequest,
    "TransactionService/AbortTransaction": _proto.AbortTransactionRequest,
    "TransactionService/DescribeTransaction": _proto.DescribeTransactionRequest,
    "TransactionService/GetWriter": _proto.GetWriterRequest,
    "TransactionService/ListTransactions": _proto.ListTransactionsRequest,
    "TransactionService/Transact": _proto.TransactRequest,
}


class Stream:
    """A stream of a client, as a test sees it."""

    def __init__(self, requests: Iterator[Any], context: grpc.ServicerContext) -> None:
        self.context = context
        self._requests = requests
        self._responses: queue.SimpleQueue[Any] = queue.SimpleQueue()

    def receive(self) -> Any:
        """The client's next message. None if it has ended its side."""
        return next(self._requests, None)

    def send(self, response: Any) -> None:
        self._responses.put(response)

    def end(self, reason: str | None = None, code: grpc.StatusCode = grpc.StatusCode.UNAVAILABLE) -> None:
        """With an error of the broker, or as when a connection breaks."""
        self._responses.put((code, reason))

    def finish(self) -> None:
        """Without an error."""
        self._responses.put(())

    def responses(self) -> Iterator[Any]:
        while not isinstance(response := self._responses.get(), tuple):
            yield response
        if response:
            fail(self.context, *response)


def fail(
    context: grpc.ServicerContext, code: grpc.StatusCode, reason: str | None, text: str = "", **metadata: str
) -> None:
    if reason is not None:
        info = _proto.ErrorInfo(reason=reason, domain="catamaran", metadata=metadata)
        status = _proto.Status(code=code.value[0], message=text or f"It is {reason}.")
        status.details.add(type_url="type.googleapis.com/google.rpc.ErrorInfo", value=info.SerializeToString())
        context.set_trailing_metadata((("grpc-status-details-bin", status.SerializeToString()),))
    context.abort(code, reason or "the connection broke")


class MockBroker:
    """`next_stream` returns the streams in the order in which clients open them. `on_call` answers other calls.

    `addresses` are those that it reports for the cluster, and `topics` exist. It refuses calls that name another
    cluster than `cluster_id`, if it has one. `named` has the cluster that each call has named.
    """

    codes = grpc.StatusCode

    def __init__(self, tls: grpc.ServerCredentials | None = None) -> None:
        self.closed = threading.Event()
        self.addresses: list[str] = []
        self.topics: list[str] = []
        self.cluster_id = ""
        self.named: list[object] = []
        self.on_call: Callable[[str, Any, grpc.ServicerContext], Any] = lambda *_: None
        self._opened: list[Stream] = []
        self._streams: queue.SimpleQueue[Stream] = queue.SimpleQueue()
        self.on_stream: Callable[[Stream], object] = self._streams.put
        self._server = grpc.server(futures.ThreadPoolExecutor(16))
        handlers: dict[str, dict[str, Any]] = {}
        for name, kind in STREAMS.items():
            service, method = name.split("/")
            handlers.setdefault(service, {})[method] = grpc.stream_stream_rpc_method_handler(
                self._serve, kind.FromString, lambda message: message.SerializeToString()
            )
        for name, kind in CALLS.items():
            service, method = name.split("/")
            handlers.setdefault(service, {})[method] = grpc.unary_unary_rpc_method_handler(
                lambda request, context, name=name: self._answer(name, request, context),
                kind.FromString,
                lambda message: message.SerializeToString(),
            )
        for service, methods in handlers.items():
            generic = grpc.method_handlers_generic_handler(f"catamaran.v1.{service}", methods)
            self._server.add_generic_rpc_handlers([generic])
        any_port = "127.0.0.1:0"
        port = self._server.add_insecure_port(any_port) if tls is None else self._server.add_secure_port(any_port, tls)
        self.address = f"127.0.0.1:{port}"
        self._server.start()

    def next_stream(self) -> Stream:
        return self._streams.get(timeout=WAIT_SECONDS)

    def close(self) -> None:
        self.closed.set()
        self._server.stop(None)
        for stream in self._opened:
            stream.end()

    def _check_cluster(self, context: grpc.ServicerContext) -> None:
        named = dict(context.invocation_metadata()).get("catamaran-cluster-id")
        self.named.append(named)
        if self.cluster_id and named not in (None, self.cluster_id):
            fail(context, grpc.StatusCode.UNAVAILABLE, "LEADER_UNKNOWN", other_cluster="true")

    def _answer(self, name: str, request: Any, context: grpc.ServicerContext) -> Any:
        self._check_cluster(context)
        if name != "ClusterService/GetMetadata":
            return self.on_call(name, request, context)
        brokers = [_proto.Broker(address=address) for address in self.addresses]
        topics = [_proto.Topic(name=topic) for topic in request.topics if topic in self.topics]
        return _proto.GetMetadataResponse(cluster_id=self.cluster_id, brokers=brokers, topics=topics)

    def _serve(self, requests: Iterator[Any], context: grpc.ServicerContext) -> Iterator[Any]:
        self._check_cluster(context)
        stream = Stream(requests, context)
        self._opened.append(stream)
        self.on_stream(stream)
        return stream.responses()
