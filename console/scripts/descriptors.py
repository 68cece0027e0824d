"""The public API as protoc describes it: services, messages and enums with their comments."""

import dataclasses
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

PACKAGE = "catamaran.v1"
# By the numbers of FieldDescriptorProto.Type.
SCALARS = {1: "double", 3: "int64", 5: "int32", 8: "bool", 9: "string", 12: "bytes", 13: "uint32", 4: "uint64"}


@dataclasses.dataclass(frozen=True)
class Field:
    name: str
    comment: str
    type: str  # a value of SCALARS, or the name of a message or enum; for a map, the type of its values
    is_list: bool
    is_map: bool
    can_be_absent: bool


@dataclasses.dataclass(frozen=True)
class Message:
    name: str  # "Outer.Inner" if it is nested
    comment: str
    fields: list[Field]


@dataclasses.dataclass(frozen=True)
class Enum:
    name: str
    comment: str
    values: dict[str, str]  # with their comments


@dataclasses.dataclass(frozen=True)
class Method:
    name: str
    comment: str
    request: str
    response: str
    is_watch: bool


@dataclasses.dataclass(frozen=True)
class Service:
    name: str
    comment: str
    methods: list[Method]  # without those that take a stream of requests, which HTTP doesn't offer


@dataclasses.dataclass
class Api:
    services: list[Service] = dataclasses.field(default_factory=list)
    messages: list[Message] = dataclasses.field(default_factory=list)
    enums: list[Enum] = dataclasses.field(default_factory=list)


def varints(stream: Iterator[int]) -> Iterator[int]:
    value = shift = 0
    for byte in stream:
        value |= (byte & 0x7F) << shift
        shift += 7
        if byte < 0x80:
            yield value
            value = shift = 0


class Node:
    """A message of descriptor.proto, read by its field numbers. It has only varints and delimited fields."""

    def __init__(self, data: bytes, path: tuple[int, ...] = ()) -> None:
        self.path = path  # as in SourceCodeInfo.Location
        self.numbers: dict[int, int] = {}
        self.blobs: dict[int, list[bytes]] = {}
        stream = iter(data)
        words = varints(stream)
        for tag in words:
            if tag & 7 == 0:
                self.numbers[tag >> 3] = next(words)
            else:
                self.blobs.setdefault(tag >> 3, []).append(bytes(next(stream) for _ in range(next(words))))

    def blob(self, number: int) -> bytes:
        return self.blobs.get(number, [b""])[0]

    def text(self, number: int) -> str:
        return self.blob(number).decode()

    def type_name(self, number: int) -> str:
        return self.text(number).removeprefix(f".{PACKAGE}.")

    def children(self, number: int) -> list["Node"]:
        return [Node(data, (*self.path, number, index)) for index, data in enumerate(self.blobs.get(number, []))]


class FileReader:
    """Adds the declarations of one FileDescriptorProto to an Api."""

    def __init__(self, file: Node, api: Api) -> None:
        self.file = file
        self.api = api
        self.comments = {tuple(varints(iter(location.blob(1)))): " ".join(location.text(3).split())
                         for location in Node(file.blob(9)).children(1)}

    def read(self) -> None:
        self.add_types("", messages=self.file.children(4), enums=self.file.children(5))
        for service in self.file.children(6):
            methods = [Method(method.text(1), self.comments[method.path], method.type_name(2), method.type_name(3),
                              is_watch=bool(method.numbers.get(6)))
                       for method in service.children(2) if not method.numbers.get(5)]
            self.api.services.append(Service(service.text(1), self.comments[service.path], methods))

    def add_types(self, scope: str, messages: list[Node], enums: list[Node]) -> None:
        for enum in enums:
            values = {value.text(1): self.comments[value.path] for value in enum.children(2)}
            self.api.enums.append(Enum(scope + enum.text(1), self.comments[enum.path], values))
        for message in messages:
            name = scope + message.text(1)
            nested = message.children(3)
            entries = {f"{name}.{entry.text(1)}": entry for entry in nested if Node(entry.blob(7)).numbers.get(7)}
            fields = [self.field(field, entries.get(field.type_name(6))) for field in message.children(2)]
            self.api.messages.append(Message(name, self.comments[message.path], fields))
            self.add_types(f"{name}.", [inner for inner in nested if inner not in entries.values()],
                           message.children(4))

    def field(self, field: Node, map_entry: Node | None) -> Field:
        typed = map_entry.children(2)[1] if map_entry else field
        is_repeated, is_message, is_in_oneof = field.numbers[4] == 3, field.numbers[5] == 11, 9 in field.numbers
        return Field(field.text(1), self.comments[field.path], typed.type_name(6) or SCALARS[typed.numbers[5]],
                     is_list=is_repeated and not map_entry, is_map=map_entry is not None,
                     can_be_absent=not is_repeated and (is_message or is_in_oneof))


def read_api(protos: pathlib.Path, protoc: str = "protoc") -> Api:
    """Reads catamaran/v1/*.proto in the folder `protos`."""
    files = sorted(str(file.relative_to(protos)) for file in protos.glob("catamaran/v1/*.proto"))
    with tempfile.NamedTemporaryFile() as output:
        subprocess.run([protoc, "--include_source_info", f"--descriptor_set_out={output.name}", *files],
                       cwd=protos, check=True)
        data = pathlib.Path(output.name).read_bytes()
    api = Api()
    for file in Node(data).blobs[1]:
        FileReader(Node(file), api).read()
    return api
