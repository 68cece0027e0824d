#!/usr/bin/env python3
"""The driver of the Python library for tests/conformance (its README.md has the protocol).

With --aio, it uses catamaran.aio.
"""

from __future__ import annotations

import asyncio
import faulthandler
import inspect
import json
import pathlib
import sys
import threading
import time
from concurrent.futures import Future
from types import ModuleType
from typing import Any

from google.protobuf import json_format

import catamaran
import catamaran.aio
from catamaran import CatamaranError, Gap, Processed, Progress, Record, Reject, Security, Write, api

Json = dict[str, Any]
SHOWN_BYTES_MAX = 1_000
HOLD_SECONDS = 0.02  # between two looks at whether a job can finish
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
    return {"error": {name: getattr(error, name) for name in ("reason", "outcome", "message", "metadata")}}


def to_security(token_file: str | None = None, **given: Any) -> Security:
    return Security(token=pathlib.Path(token_file).read_text if token_file else None, **given)


def to_write(topic: str, key: Any = None, value: Any = None, headers: Any = (), partition: int | None = None) -> Write:
    return Write(topic, to_bytes(value), to_bytes(key), [(name, to_bytes(one)) for name, one in headers], partition)


def copy(processor: Any, topic: str, ended: Future[None]) -> None:
    def handle(records: list[Record]) -> list[Write]:
        return [Write(topic, record.value, record.key) for record in records]

    async def handle_async(records: list[Record]) -> list[Write]:
        return handle(records)

    try:
        is_async = isinstance(processor, catamaran.aio.Processor)
        ended.set_result(asyncio.run(processor.run(handle_async)) if is_async else processor.run(handle))
    except Exception as error:
        ended.set_exception(error)


def delivered(delivery: Any) -> Json:
    return {**to_json(delivery), "delivery_count": delivery.delivery_count}


class Handler:
    """A queue worker in the background."""

    def __init__(self, worker: Any) -> None:
        self.worker = worker
        self.finishes = False
        self.handled: list[Json] = []
        self.lost: list[Json] = []
        self.ended: Future[None] = Future()
        threading.Thread(target=self.run, daemon=True).start()

    def run(self) -> None:
        try:
            if isinstance(self.worker, catamaran.aio.QueueWorker):
                asyncio.run(self.worker.run(self.handle_async))
            else:
                self.worker.run(self.handle)
            self.ended.set_result(None)
        except Exception as error:
            self.ended.set_exception(error)

    def handle(self, delivery: Any) -> None:
        time.sleep(self.begin(delivery))
        while self.holds(delivery):
            delivery.wait_for_lost_lock(HOLD_SECONDS)

    async def handle_async(self, delivery: Any) -> None:
        await asyncio.sleep(self.begin(delivery))
        while self.holds(delivery):
            await delivery.wait_for_lost_lock(HOLD_SECONDS)

    def begin(self, delivery: Any) -> float:
        """Returns how long the rest takes."""
        self.handled.append(delivered(delivery))
        if delivery.value == b"fail":
            raise ValueError("the handler failed")
        if delivery.value == b"reject":
            raise Reject("the handler rejected")
        if delivery.value == b"panic":
            raise RecursionError("the handler panicked")
        return 3 if delivery.value == b"slow" else 0

    def holds(self, delivery: Any) -> bool:
        if self.finishes or not delivery.value.startswith(b"hold"):
            return False
        if delivery.is_lock_lost:
            self.lost.append(delivered(delivery))
            raise ValueError("the lock is lost")
        return True


class Driver:
    def __init__(self, library: ModuleType) -> None:
        self.library = library
        self.loop = asyncio.new_event_loop()
        self.sent: list[Any] = []
        self.consumers: dict[str, Any] = {}
        self.gaps: list[Json] = []  # that handlers have got during this read
        self.writers: dict[str, Any] = {}
        self.copiers: dict[str, tuple[Any, Future[None]]] = {}
        self.workers: dict[str, tuple[Any, list[Any]]] = {}  # queue consumers, with their deliveries
        self.handlers: dict[str, Handler] = {}

    def wait(self, result: Any) -> Any:
        """What a call of either library returns."""
        return self.loop.run_until_complete(result) if inspect.iscoroutine(result) else result

    def connect(self, bootstrap: list[str], delivery_timeout_ms: int, security: Json | None = None) -> Json:
        self.security = None if security is None else to_security(**security)
        self.bootstrap = bootstrap
        self.admin = self.library.Admin(bootstrap, security=self.security)
        timeout = delivery_timeout_ms / 1000
        self.producer = self.library.Producer(bootstrap, delivery_timeout=timeout, security=self.security)
        return {}

    def create_topic(self, topic: str, partitions: int, replication_factor: int, configs: dict[str, str]) -> Json:
        self.wait(self.admin.create_topic(topic, partitions, replication_factor, configs))
        return {}

    def delete_topic(self, topic: str) -> Json:
        self.wait(self.admin.delete_topic(topic))
        return {}

    def add_partitions(self, topic: str, partitions: int) -> Json:
        self.wait(self.admin.add_partitions(topic, partitions))
        return {}

    def describe_topic(self, topic: str) -> Json:
        return {"partitions": len(self.wait(self.admin.describe_topic(topic)).partitions)}

    def call(self, method: str, request: Json) -> Json:
        message = json_format.ParseDict(request, getattr(api, method.split("/")[1] + "Request")())
        response = self.wait(self.admin.call(message))
        return {"response": json_format.MessageToDict(response, preserving_proto_field_name=True)}

    def list_topics(self) -> Json:
        return {"topics": [topic.name for topic in self.wait(self.admin.list_topics())]}

    def send(self, topic: str, records: list[Json], partition: int | None = None, forget: bool = False) -> Json:
        for record in records:
            headers = [(name, to_bytes(value)) for name, value in record.get("headers", [])]
            key, value = to_bytes(record.get("key")), to_bytes(record.get("value"))
            future = self.wait(self.producer.send(topic, value, key=key, headers=headers, partition=partition))
            self.sent += [] if forget else [future]
        return {}

    def flush(self) -> Json:
        sent, self.sent = self.sent, []
        results = []
        for future in sent:
            error = future.exception()
            results.append(failure(error) if error else {"partition": future.result()[1], "offset": future.result()[2]})
        try:
            self.wait(self.producer.flush())
        except CatamaranError as error:
            return {"results": results, **failure(error)}
        return {"results": results}

    def close_producer(self) -> Json:
        self.wait(self.producer.close())
        return {}

    def defaults(self) -> Json:
        limit = inspect.signature(self.library.Consumer).parameters["poll_interval_max"].default
        return {"poll_interval_max_ms": limit * 1000}

    def subscribe(
        self, reader: str, group: str, topics: list[str], session_timeout_ms: int | None = None, **options: Any
    ) -> Json:
        if session_timeout_ms is not None:
            options["session_timeout"] = session_timeout_ms / 1000
        if "poll_interval_max_ms" in options:
            options["poll_interval_max"] = options.pop("poll_interval_max_ms") / 1000 or None
        if options.pop("on_gap", False):
            options["on_gap"] = self.note_gap
        options["security"] = self.security
        self.consumers[reader] = self.library.Consumer(self.bootstrap, topics, group=group, **options)
        return {}

    def note_gap(self, gap: Gap) -> None:
        self.gaps.append({name: value for name, value in gap._asdict().items() if name != "records"})

    def read(self, reader: str, count: int, timeout_ms: int, commit: bool = True) -> Json:
        records: list[Json] = []
        deadline = time.monotonic() + timeout_ms / 1000
        try:
            while len(records) < count:
                record = self.wait(self.consumers[reader].poll(max(0, deadline - time.monotonic())))
                if record is None:
                    break
                records.append(to_json(record))
        except CatamaranError as error:
            return {"records": records, **failure(error)} if records else failure(error)
        gaps, self.gaps = self.gaps, []
        try:
            return {"records": records, "gaps": gaps, **(self.commit(reader) if commit else {})}
        except CatamaranError as error:
            return {"records": records, "commit_error": failure(error)["error"]}

    def commit(self, reader: str) -> Json:
        self.wait(self.consumers[reader].commit())
        return {}

    def close_reader(self, reader: str) -> Json:
        self.wait(self.consumers.pop(reader).close())
        return {}

    def open_writer(self, writer: str, name: str) -> Json:
        opened = self.writers[writer] = self.library.Writer(self.bootstrap, name, security=self.security)
        if self.library is catamaran.aio:
            self.wait(opened.open())
        return {"sequence": opened.sequence, "state": opened.state.decode()}

    def transact(self, writer: str, records: list[Json], state: str | None = None, progress: Any = None) -> Json:
        offsets = progress and Progress(progress["group"], [Processed(**one) for one in progress["offsets"]])
        written = self.wait(self.writers[writer].transact([to_write(**one) for one in records], offsets, state))
        return {"sequence": self.writers[writer].sequence, "partitions": [one._asdict() for one in written]}

    def start_copy(self, copier: str, group: str, to: str, session_timeout_ms: int = 45_000, **source: str) -> Json:
        options = {"group": group, "session_timeout": session_timeout_ms / 1000, "security": self.security}
        processor = self.library.Processor(self.bootstrap, source["from"], **options)
        ended: Future[None] = Future()
        self.copiers[copier] = processor, ended
        threading.Thread(target=copy, args=(processor, to, ended), daemon=True).start()
        return {}

    def stop_copy(self, copier: str) -> Json:
        processor, ended = self.copiers.pop(copier)
        processor.stop()
        ended.result()
        return {}

    def list_transactions(self) -> Json:
        return {"ids": [one.id for one in self.wait(self.admin.list_transactions(include_finished=True))]}

    def describe_transaction(self, id: str) -> Json:
        transaction = self.wait(self.admin.describe_transaction(id))
        return {"state": transaction.state, "sequence": transaction.sequence}

    def abort_transaction(self, id: str) -> Json:
        self.wait(self.admin.abort_transaction(id))
        return {}

    def create_queue(self, queue: str, topics: list[str], configs: dict[str, str]) -> Json:
        self.wait(self.admin.create_queue(queue, topics, configs))
        return {}

    def list_queues(self) -> Json:
        return {"queues": [queue.name for queue in self.wait(self.admin.list_queues())]}

    def describe_queue(self, queue: str) -> Json:
        described = self.wait(self.admin.describe_queue(queue))
        return {"topics": described.topics, **vars(described.counts)}

    def delete_queue(self, queue: str) -> Json:
        self.wait(self.admin.delete_queue(queue))
        return {}

    def reset_queue(self, queue: str, topic: str, partition: int, offset: int) -> Json:
        self.wait(self.admin.reset_queue(queue, {(topic, partition): offset}))
        return {}

    def redrive_queue(self, queue: str) -> Json:
        return {"records": self.wait(self.admin.redrive_queue(queue))}

    def queue_options(self, processing_timeout_ms: int = 300_000, **options: Any) -> Json:
        return {"processing_timeout": processing_timeout_ms / 1000, "security": self.security, **options}

    def open_queue(self, worker: str, **options: Any) -> Json:
        self.workers[worker] = self.library.QueueConsumer(self.bootstrap, **self.queue_options(**options)), []
        return {}

    def take(self, worker: str, count: int, timeout_ms: int) -> Json:
        consumer, deliveries = self.workers[worker]
        first, deadline = len(deliveries), time.monotonic() + timeout_ms / 1000
        while len(deliveries) < first + count and (one := self.wait(consumer.poll(deadline - time.monotonic()))):
            deliveries.append(one)
        return {"records": [delivered(one) for one in deliveries[first:]]}

    def settle(self, worker: str, delivery: int, outcome: str, duration_ms: int | None = None, **reason: str) -> Json:
        duration = [] if duration_ms is None else [duration_ms / 1000]
        self.wait(getattr(self.workers[worker][1][delivery], outcome)(*duration, **reason))
        return {}

    def close_queue(self, worker: str) -> Json:
        self.wait(self.workers.pop(worker)[0].close())
        return {}

    def start_handler(self, worker: str, **options: Any) -> Json:
        self.handlers[worker] = Handler(self.library.QueueWorker(self.bootstrap, **self.queue_options(**options)))
        return {}

    def watch_handler(self, worker: str, stop: bool = False, finish: bool = False) -> Json:
        handler = self.handlers[worker]
        if stop:
            handler.worker.stop()
        handler.finishes |= finish
        return {"records": list(handler.handled), "lost": list(handler.lost)}

    def stop_handler(self, worker: str) -> Json:
        handler = self.handlers.pop(worker)
        handler.worker.stop()
        handler.ended.result()
        return {"records": handler.handled}


def main() -> None:
    driver = Driver({(): catamaran, ("--aio",): catamaran.aio}[tuple(sys.argv[1:])])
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
