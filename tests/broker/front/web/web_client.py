"""A client of listen.console and listen.schemas, for tests."""

import base64
import contextlib
import dataclasses
import http.client
import json
import pathlib
import ssl
import sys
from collections.abc import Iterator
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "harness"))
import brokers


@dataclasses.dataclass
class Answer:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def json(self) -> Any:
        return json.loads(self.body)

    def lines(self) -> list[Any]:
        assert self.status == 200, self
        return brokers.json_lines(self.body)

    def refusal(self) -> tuple[int, str]:
        return self.status, self.json().get("reason", "")


def basic(user: str, password: str) -> dict[str, str]:
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


def events(response: http.client.HTTPResponse) -> Iterator[dict[str, Any]]:
    """Each has "event" and "data", and perhaps "id"."""
    assert response.status == 200, response.read()
    fields = {}
    for line in response:
        name, _, value = line.decode().rstrip("\n").partition(": ")
        if value:
            fields[name] = value
        elif fields:
            yield {"event": "", **fields, "data": json.loads(fields["data"])}
            fields = {}


class Web:
    """Keeps cookies, as a browser does."""

    def __init__(self, broker: brokers.Broker, headers: dict[str, str] | None = None,
                 tls: ssl.SSLContext | None = None) -> None:
        self.address = broker.console
        self.headers = headers or {}
        self.tls = tls
        self.cookies: dict[str, str] = {}

    @contextlib.contextmanager
    def open(self, path: str, body: Any = None, headers: dict[str, str] | None = None,
             method: str = "") -> Iterator[http.client.HTTPResponse]:
        """Without a method, a POST if there is a body: bytes, or what becomes JSON."""
        connection = (http.client.HTTPSConnection(self.address, timeout=brokers.WAIT_SECONDS_MAX, context=self.tls)
                      if self.tls else http.client.HTTPConnection(self.address, timeout=brokers.WAIT_SECONDS_MAX))
        sent = {"Content-Type": "application/json", **self.headers, **(headers or {}),
                "Cookie": "; ".join(f"{name}={value}" for name, value in self.cookies.items() if value)}
        with contextlib.closing(connection):
            connection.request(method or ("GET" if body is None else "POST"), path,
                               body if body is None or isinstance(body, bytes) else json.dumps(body), sent)
            with connection.getresponse() as response:
                for cookie in response.headers.get_all("Set-Cookie", []):
                    name, _, value = cookie.partition(";")[0].partition("=")
                    self.cookies[name] = value
                yield response

    def ask(self, path: str, body: Any = None, headers: dict[str, str] | None = None, method: str = "") -> Answer:
        with self.open(path, body, headers, method) as response:
            return Answer(response.status, response.headers, response.read())

    def call(self, method: str, **request: Any) -> Any:
        """It must succeed."""
        answer = self.ask(f"/api/catamaran.v1.{method}", request)
        assert answer.status == 200, answer
        return answer.json()

    def post(self, topic: str, *records: Any) -> Answer:
        return self.ask(f"/api/topics/{topic}/records", "\n".join(map(json.dumps, records)).encode())

    def values(self, topic: str, query: str = "") -> list[str]:
        return [record["value"] for record in self.ask(f"/api/topics/{topic}/records?{query}").lines()]
