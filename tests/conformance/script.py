"""Plays a case of cases.json: commands for the driver with what they must answer, and steps of the harness."""

from __future__ import annotations

import re
import time
import typing

from brokers import WAIT_SECONDS_MAX, wait_for
from closed_cluster import TOKEN_SECONDS, ClosedCluster
from cluster import Cluster
from driver import DELIVERY_TIMEOUT_MS, CaseFailed, Driver, Json, Library, check_log, place, shorten
from open_transaction import open_transaction

READ_TURN_MS = 500


def fill_in(value: typing.Any, number: int) -> typing.Any:
    """Replaces {n} by the number, and {n%M} by its remainder."""
    if isinstance(value, str):
        return re.sub(r"\{n(?:%(\d+))?\}", lambda hit: str(number % int(hit[1]) if hit[1] else number), value)
    if isinstance(value, dict):
        return {name: fill_in(part, number) for name, part in value.items()}
    return value


def content(record: Json) -> Json:
    """A record without its place, in one form."""
    return {"key": record.get("key"), "value": record.get("value"), "headers": record.get("headers") or []}


def named_parts(found: object, expected: object) -> object:
    """Of an object, and of the objects in it, only the fields that `expected` has."""
    if isinstance(found, dict) and isinstance(expected, dict):
        return {name: named_parts(found.get(name), part) for name, part in expected.items()}
    return found


class Script:
    """One case, with a driver for each `client` that its steps name."""

    def __init__(self, case: Json, cluster: Cluster | ClosedCluster, library: Library) -> None:
        self._case = case
        self._cluster = cluster
        self._library = library
        self._drivers: dict[str, Driver] = {}
        self._sent: dict[str, list[Json]] = {}  # that were stored, by topic, in order
        self._flushing: list[tuple[str, Json]] = []
        self._topics: dict[str, str] = {}  # the first one of each reader
        self._read: dict[tuple[str, int, int], Json] = {}
        self._readers: dict[tuple[str, int, int], set[str]] = {}

    def play(self) -> None:
        for step in self._case["steps"]:
            self._play(dict(step))

    @property
    def _open(self) -> Cluster:
        assert isinstance(self._cluster, Cluster), "this step needs an open cluster"
        return self._cluster

    @property
    def _closed(self) -> ClosedCluster:
        assert isinstance(self._cluster, ClosedCluster), "this step needs the closed cluster"
        return self._cluster

    def _play(self, step: Json) -> None:
        if "harness" in step:
            getattr(self, "_" + step.pop("harness"))(**step)
            return
        name = step.pop("client", "main")
        expected = {key: step.pop(key) for key in list(step) if key.startswith("expect")}
        if step["do"] == "send":
            step["records"] = [
                fill_in(record, number) for number in range(step.pop("repeat", 1)) for record in step["records"]
            ]
            if not step.get("forget"):
                self._flushing += [(step["topic"], record) for record in step["records"]]
        if step["do"] == "create_topic":
            step = {"replication_factor": 1, "configs": {}, **step}
        answer = self._driver(name).call(**step)
        self._judge(step, answer, expected)

    def _driver(self, name: str) -> Driver:
        if name not in self._drivers:
            self._drivers[name] = self._library.connect(
                self._cluster.bootstrap[: self._case.get("addresses")],
                self._case.get("delivery_timeout_ms", DELIVERY_TIMEOUT_MS),
                **({"security": self._closed.logins[name]} if self._case.get("closed") else {}),
            )
        return self._drivers[name]

    def _judge(self, step: Json, answer: Json, expected: Json) -> None:
        if step["do"] == "flush":
            self._judge_results(answer, expected)
            self._compare(step, answer.get("error"), expected.get("expect_flush_error"))
        elif "expect_error" in expected:
            self._compare(step, answer.get("error"), expected["expect_error"])
        elif "error" in answer:
            raise CaseFailed(f"{shorten(step)} answers {shorten(answer['error'])}")
        if "expect_answer" in expected:
            self._compare(step, answer, expected["expect_answer"])
        if step["do"] == "subscribe":
            self._topics[step["reader"]] = step["topics"][0]
        if step["do"] == "read" and "error" not in answer:
            self._note(step["reader"], answer["records"])
            if expected.get("expect") == "sent":
                sent = [content(record) for record in self._sent[self._topics[step["reader"]]]]
                self._compare(step, [content(record) for record in answer["records"]], sent[: step["count"]])
            if "expect_values" in expected:
                self._compare(step, [record["value"] for record in answer["records"]], expected["expect_values"])

    @staticmethod
    def _compare(step: Json, found: object, expected: object) -> None:
        found = named_parts(found, expected)
        if found != expected:
            raise CaseFailed(f"{shorten(step)} gives {shorten(found)}, expected {shorten(expected)}")

    def _judge_results(self, answer: Json, expected: Json) -> None:
        results = answer.get("results", [])
        flushing, self._flushing = self._flushing, []
        if len(results) != len(flushing):
            raise CaseFailed(
                f"{len(flushing)} records were sent, and flush has {len(results)} results: {shorten(answer)}"
            )
        for (topic, record), result in zip(flushing, results, strict=True):
            if "expect_error" in expected:
                self._compare(record, result.get("error"), expected["expect_error"])
            elif "error" in result:
                raise CaseFailed(f"{shorten(record)} has the result {shorten(result)}")
            else:
                self._sent.setdefault(topic, []).append({**record, **result})

    def _note(self, reader: str, records: list[Json]) -> None:
        for record in records:
            before = self._read.setdefault((record["topic"], *place(record)), record)
            self._compare(record, content(record), content(before))
            self._readers.setdefault((record["topic"], *place(record)), set()).add(reader)

    # ---- steps of the harness ----

    def _open_topic(self, topic: str) -> None:
        self._closed.open_topic(topic)

    def _renew_tokens(self) -> None:
        self._library.enter_context(self._closed.fresh_tokens())

    def _outlast_token(self, client: str, reader: str, topic: str) -> None:
        """Sends and reads until the first streams have outlived their tokens, and once more."""
        deadline, is_over = None, False
        while not is_over:
            is_over = deadline is not None and time.monotonic() > deadline
            records = [{"value": f"{len(self._sent.get(topic, []))}+{{n}}"}]
            self._play({"do": "send", "client": client, "topic": topic, "repeat": 20, "records": records})
            self._play({"do": "flush", "client": client})
            self._read_all(topic, [[client, reader]])
            deadline = deadline or time.monotonic() + 2 * TOKEN_SECONDS

    def _lose_answers(self) -> None:
        self._open.lose_answers()

    def _break_connections(self) -> None:
        self._open.break_connections()

    def _await_stored(self, topic: str, more_than: int) -> None:
        wait_for(f"more than {more_than} records", lambda: self._open.stored(topic) > more_than)

    def _kill_leader(self, topic: str, partition: int) -> None:
        self._open.leaders(topic)[partition].kill()

    def _kill_broker(self, number: int) -> None:
        self._cluster.brokers[number - 1].kill()

    def _set_offset(self, group: str, topic: str, offset: int) -> None:
        self._open.run("group", "reset-offsets", group, f"--offsets={topic}:0={offset}", "--yes")

    def _delete_records(self, topic: str, before: int) -> None:
        self._open.run("topic", "delete-records", topic, "--partition=0", f"--before={before}", "--yes")

    def _check_log(self, topic: str) -> None:
        check_log(self._sent[topic], self._cluster.records(topic))

    def _check_log_after_many_retries(self, topic: str) -> None:
        """Of one partition. It remembers five batches, so the retry of an earlier one gets the offset -1."""
        sent = [{**record, "offset": number} if place(record)[1] == -1 else record
                for number, record in enumerate(self._sent[topic])]
        check_log(sent, self._cluster.records(topic))

    def _check_values(self, topic: str, values: list[str]) -> None:
        found = [record["value"] for record in self._cluster.records(topic)]
        self._compare({"topic": topic}, found, values)

    def _await_values(self, topic: str, values: list[str]) -> None:
        found = [record["value"] for record in self._open.await_records(topic, len(values))]
        self._compare({"topic": topic}, found, values)

    def _open_transaction(self, name: str, topic: str, value: str) -> None:
        open_transaction(self._open.brokers[0], name, topic, value)

    def _await_transaction(self, name: str, **expected: object) -> None:
        def has_ended() -> Json:
            answer = self._driver("main").do("describe_transaction", id=name)
            return {} if answer["state"] in ("committing", "aborting") else answer

        self._compare({"describe_transaction": name}, wait_for(f"the end of {name}", has_ended), expected)

    def _check_partitions(self, topic: str, by_value: dict[str, int]) -> None:
        found = {str(record["value"]): record["partition"] for record in self._cluster.records(topic)}
        self._compare({"topic": topic}, found, by_value)

    def _read_turn(self, readers: list[list[str]]) -> None:
        for client, reader in readers:
            answer = self._driver(client).do("read", reader=reader, count=1000, timeout_ms=READ_TURN_MS)
            self._note(reader, answer["records"])

    def _await_members(self, group: str, count: int, readers: list[list[str]]) -> None:
        """Until each member has partitions. The readers go on meanwhile: a member must, to give partitions up."""

        def settled() -> bool:
            self._read_turn(readers)
            return len(self._open.owners(group)) == count

        wait_for(f"{count} members with partitions", settled)

    def _read_all(self, topic: str, readers: list[list[str]], each_reads: bool = False) -> None:
        wanted = {(topic, *place(record)) for record in self._sent[topic]}
        before = {reader: sum(reader in readers_of for readers_of in self._readers.values()) for _, reader in readers}
        deadline = time.monotonic() + WAIT_SECONDS_MAX
        while missing := wanted - self._read.keys():
            if time.monotonic() > deadline:
                raise CaseFailed(f"{len(missing)} of {len(wanted)} records never came, such as {min(missing)}")
            self._read_turn(readers)
        for _, reader in readers:
            now = sum(reader in readers_of for readers_of in self._readers.values())
            if each_reads and now == before[reader]:
                raise CaseFailed(f"the reader {reader} got nothing")
