#!/usr/bin/env python3
"""The driver of the Python library for tests/conformance (its README.md has the protocol)."""

from __future__ import annotations

import faulthandler
import json
import pathlib
import sys
import time
from concurrent.futures import Future
from typing import Any

from catamaran import Admin, CatamaranError, Consumer, Producer, Record, RecordMetadata, Security

Json = dict[str, Any]
SHOWN_BYTES_MAX = 1_000
HANGS_SECONDS = 100  # for one command: then all threads print where they are


def to_bytes(given: Any) -> bytes | None:
    if isinstance(given, dict):
        return str(given["fill"]).encode() * int(given["bytes"])
    return None if given is None else str(given).encode()


def shown(content: bytes | None) -> Any:
    if content is None or len(content) <= SHOWN_BYTES_MAX:
        return None if content is None else content.decode()
    answer: Json = {"fill": chr(content[0]), "bytes": len(content)}
    return answer if content.count(content[:1]) == len(content) else {**answer, "mixed": True}


def to_json(record: Record) -> Json:
    answer = {
        "topic": record.topic,
        "partition": record.partition,
        "offset": record.offset,
        "key": shown(record.key),
        "value": shown(record.value),
    }
    if record.headers:
        answer["headers"] = [[name, shown(value)] for name, value in record.headers]
    return answer


def failure(error: BaseException) -> Json:
    if not isinstance(error, CatamaranError):
        raise error
    return {"error": {"reason": error.reason, "outcome": error.outcome, "message": error.message}}


def to_security(token_file: str | None = None, **given: Any) -> Security:
    return Security(token=pathlib.Path(token_file).read_text if token_file else None, **given)


class Driver:
    def connect(self, bootstrap: list[str], delivery_timeout_ms: int, security: Json | None = None) -> Json:
        self.security = None if security is None else to_security(**security)
        self.bootstrap = bootstrap
        self.admin = Admin(bootstrap, security=self.security)
        self.producer = Producer(bootstrap, delivery_timeout=delivery_timeout_ms / 1000, security=self.security)
        self.sent: list[Future[RecordMetadata]] = []
        self.consumers: dict[str, Consumer] = {}
        return {}

    def create_topic(self, topic: str, partitions: int, replication_factor: int, configs: dict[str, str]) -> Json:
        self.admin.create_topic(topic, partitions, replication_factor, configs)
        return {}

    def delete_topic(self, topic: str) -> Json:
        self.admin.delete_topic(topic)
        return {}

    def list_topics(self) -> Json:
        return {"topics": [topic.name for topic in self.admin.list_topics()]}

    def send(self, topic: str, records: list[Json], partition: int | None = None) -> Json:
        for record in records:
            headers = [(name, to_bytes(value)) for name, value in record.get("headers", [])]
            key, value = to_bytes(record.get("key")), to_bytes(record.get("value"))
            self.sent.append(self.producer.send(topic, value, key=key, headers=headers, partition=partition))
        return {}

    def flush(self) -> Json:
        sent, self.sent = self.sent, []
        self.producer.flush()
        results = []
        for future in sent:
            error = future.exception()
            results.append(failure(error) if error else {"partition": future.result()[1], "offset": future.result()[2]})
        return {"results": results}

    def subscribe(self, reader: str, group: str, topics: list[str]) -> Json:
        self.consumers[reader] = Consumer(self.bootstrap, topics, group=group, security=self.security)
        return {}

    def read(self, reader: str, count: int, timeout_ms: int) -> Json:
        consumer = self.consumers[reader]
        records: list[Json] = []
        deadline = time.monotonic() + timeout_ms / 1000
        while len(records) < count:
            record = consumer.poll(max(0, deadline - time.monotonic()))
            if record is None:
                break
            records.append(to_json(record))
        consumer.commit(wait=False)
        return {"records": records}

    def close_reader(self, reader: str) -> Json:
        self.consumers.pop(reader).close()
        return {}


def main() -> None:
    driver = Driver()
    for line in sys.stdin:
        faulthandler.dump_traceback_later(HANGS_SECONDS)
        command = json.loads(line)
        try:
            answer = getattr(driver, command.pop("do"))(**command)
        except CatamaranError as error:
            answer = failure(error)
        print(json.dumps(answer), flush=True)
        faulthandler.cancel_dump_traceback_later()


if __name__ == "__main__":
    main()
