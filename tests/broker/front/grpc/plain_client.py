"""A gRPC client with nothing but the protos, as a user of another language has it. Requests are dictionaries."""

import base64
import functools
import pathlib
import queue
import subprocess
import tempfile
from collections.abc import Sequence
from typing import Any

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

PROTOS = pathlib.Path(__file__).resolve().parents[4] / "proto"
SECONDS_MAX = 120


@functools.cache
def _factory_and_methods() -> tuple[Any, dict[str, Any]]:
    files = [*PROTOS.glob("catamaran/v1/*.proto"), *PROTOS.glob("google/rpc/*.proto"),
             PROTOS / "catamaran/internal/v1/caller.proto"]
    with tempfile.NamedTemporaryFile() as out:
        subprocess.run(["protoc", f"-I{PROTOS}", "--include_imports", f"-o{out.name}", *files], check=True)
        described = descriptor_pb2.FileDescriptorSet.FromString(out.read())
    pool = descriptor_pool.DescriptorPool()
    for file in described.file:
        pool.AddSerializedFile(file.SerializeToString())
    services = [pool.FindServiceByName(f"{file.package}.{service.name}")
                for file in described.file for service in file.service]
    return message_factory.MessageFactory(pool), {one.name: one for service in services for one in service.methods}


def methods() -> list[str]:
    return list(_factory_and_methods()[1])


def message(name: str) -> Any:
    """The class of a message."""
    factory = _factory_and_methods()[0]
    return factory.GetPrototype(factory.pool.FindMessageTypeByName(name))


def info_of(error: Any) -> Any:
    """The google.rpc.ErrorInfo of a failed call. It's empty if gRPC itself made the error."""
    info = message("google.rpc.ErrorInfo")()
    details = dict(error.trailing_metadata() or ()).get("grpc-status-details-bin", b"")
    for detail in message("google.rpc.Status").FromString(details).details[:1]:
        info.ParseFromString(detail.value)
    return info


def password(user: str, secret: str) -> tuple[str, str]:
    return "authorization", "Basic " + base64.b64encode(f"{user}:{secret}".encode()).decode()


class Stream:
    """Any kind of call, as a stream in both directions."""

    def __init__(self, channel: Any, name: str, headers: Sequence[tuple[str, Any]]) -> None:
        method = _factory_and_methods()[1][name]
        self._request = message(method.input_type.full_name)
        self._requests: queue.SimpleQueue[bytes | None] = queue.SimpleQueue()
        start = channel.stream_stream(f"/{method.containing_service.full_name}/{name}",
                                      response_deserializer=message(method.output_type.full_name).FromString)
        self.answers = start(iter(self._requests.get, None), metadata=headers, timeout=SECONDS_MAX)
        if not self.answers.add_callback(self.close):
            self.close()

    def send(self, **fields: Any) -> None:
        self._requests.put(self._request(**fields).SerializeToString())

    def close(self) -> None:
        self._requests.put(None)

    def next(self) -> Any:
        return next(self.answers)

    def error(self) -> Any:
        """Reads until the call ends, which must be with an error."""
        try:
            answers = list(self.answers)
        except grpc.RpcError as error:
            return error
        raise AssertionError(f"the call succeeded: {answers}")


class Client:
    """Has a connection of its own. With `ca`, it uses TLS."""

    def __init__(self, address: str, *headers: tuple[str, Any], ca: pathlib.Path | None = None,
                 identity: Any = None, agent: str = "") -> None:
        self.headers = headers
        options = [("grpc.use_local_subchannel_pool", 1), ("grpc.enable_http_proxy", 0),
                   ("grpc.max_receive_message_length", -1), ("grpc.primary_user_agent", agent)]
        if ca is None:
            self.channel = grpc.insecure_channel(address, options)
        else:
            own = (identity.key.read_bytes(), identity.certificate.read_bytes()) if identity else ()
            self.channel = grpc.secure_channel(address, grpc.ssl_channel_credentials(ca.read_bytes(), *own), options)

    def close(self) -> None:
        self.channel.close()

    def open(self, method: str, /, **first: Any) -> Stream:
        stream = Stream(self.channel, method, self.headers)
        stream.send(**first)
        return stream

    def start(self, method: str, /, **fields: Any) -> Stream:
        """For a call with one request."""
        stream = self.open(method, **fields)
        stream.close()
        return stream

    def call(self, method: str, /, **fields: Any) -> Any:
        (answer,) = self.start(method, **fields).answers
        return answer

    def reason(self, method: str, /, **fields: Any) -> str:
        """Why the call fails: the broker's reason, or else gRPC's code."""
        error = self.start(method, **fields).error()
        return str(info_of(error).reason or error.code().name)
