#!/usr/bin/env python3
"""Plays the cases of cases.json with a client library, against real brokers (README.md).

run.py --build build/release --driver COMMAND [--case NAME]... [--closed] [--list]
"""

from __future__ import annotations

import argparse
import contextlib
import functools
import json
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import threading
import time
import typing

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
from brokers import WAIT_SECONDS_MAX, wait_for
from closed_cluster import TOKEN_SECONDS, ClosedCluster
from cluster import Cluster

Json = dict[str, typing.Any]

HERE = pathlib.Path(__file__).resolve().parent
ANSWER_SECONDS_MAX = 120
DELIVERY_TIMEOUT_MS = 60_000
READ_TURN_MS = 500


class CaseFailed(AssertionError):
    """What a client library did wrong, or what never came."""


class Driver:
    """The program of a library: one command, one answer."""

    def __init__(self, command: str, errors: typing.IO[bytes]) -> None:
        self._process = subprocess.Popen(
            shlex.split(command), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True
        )

    def call(self, command: Json) -> Json:
        assert self._process.stdin is not None and self._process.stdout is not None
        watch = threading.Timer(ANSWER_SECONDS_MAX, self._process.kill)
        watch.start()
        try:
            self._process.stdin.write(json.dumps(command) + "\n")
            self._process.stdin.flush()
            line = self._process.stdout.readline()
        except BrokenPipeError:
            line = ""
        finally:
            watch.cancel()
        if not line:
            raise CaseFailed(f"the driver ended, or hung for {ANSWER_SECONDS_MAX} s, at {shorten(command)}")
        answer = json.loads(line)
        assert isinstance(answer, dict)
        return answer

    def end(self) -> None:
        assert self._process.stdin is not None
        self._process.stdin.close()
        try:
            code = self._process.wait(timeout=WAIT_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            raise CaseFailed("the driver doesn't end when its input does") from None
        if code != 0:
            raise CaseFailed(f"the driver ended with exit code {code}")

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()


def shorten(value: object) -> str:
    text = json.dumps(value, ensure_ascii=False)
    return text if len(text) <= 300 else f"{text[:300]} ..."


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


def place(record: Json) -> tuple[int, int]:
    return int(record["partition"]), int(record["offset"])


class Case:
    """One case of cases.json, with its own drivers."""

    def __init__(self, case: Json, cluster: Cluster | ClosedCluster, command: str, errors: typing.IO[bytes]) -> None:
        self._case = case
        self._cluster = cluster
        self._command = command
        self._errors = errors
        self._helpers = contextlib.ExitStack()
        self._drivers: dict[str, Driver] = {}
        self._sent: dict[str, list[Json]] = {}  # that were stored, by topic, in order
        self._flushing: list[tuple[str, Json]] = []
        self._topics: dict[str, str] = {}  # the first one of each reader
        self._read: dict[tuple[int, int], Json] = {}
        self._readers: dict[tuple[int, int], set[str]] = {}

    def play(self) -> None:
        try:
            for step in self._case["steps"]:
                self._play(dict(step))
            for driver in self._drivers.values():
                driver.end()
        finally:
            for driver in self._drivers.values():
                driver.kill()
            self._helpers.close()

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
            self._flushing += [(step["topic"], record) for record in step["records"]]
        if step["do"] == "create_topic":
            step = {"replication_factor": 1, "configs": {}, **step}
        answer = self._call(name, step)
        self._judge(step, answer, expected)

    def _call(self, name: str, command: Json) -> Json:
        if name not in self._drivers:
            self._drivers[name] = Driver(self._command, self._errors)
            connect = {
                "do": "connect",
                "bootstrap": self._cluster.bootstrap[: self._case.get("addresses")],
                "delivery_timeout_ms": self._case.get("delivery_timeout_ms", DELIVERY_TIMEOUT_MS),
            }
            if self._case.get("closed"):
                connect["security"] = self._cluster.logins[name]
            self._expect_no_error(connect, self._drivers[name].call(connect))
        return self._drivers[name].call(command)

    @staticmethod
    def _expect_no_error(command: Json, answer: Json) -> None:
        if "error" in answer:
            raise CaseFailed(f"{shorten(command)} answers {shorten(answer)}")

    def _judge(self, step: Json, answer: Json, expected: Json) -> None:
        if answer.get("unsupported") and step["do"] == "delete_topic":
            return
        if step["do"] == "flush":
            self._judge_results(answer, expected)
        elif "expect_error" in expected:
            self._compare(step, answer.get("error"), expected["expect_error"])
        else:
            self._expect_no_error(step, answer)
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
        if isinstance(found, dict) and isinstance(expected, dict):
            found = {name: found.get(name) for name in expected}
        if found != expected:
            raise CaseFailed(f"{shorten(step)} gives {shorten(found)}, expected {shorten(expected)}")

    def _judge_results(self, answer: Json, expected: Json) -> None:
        results = answer.get("results", [])
        flushing, self._flushing = self._flushing, []
        if len(results) != len(flushing):
            raise CaseFailed(
                f"{len(flushing)} records were sent, and flush has {len(results)} results: {shorten(answer)}"
            )
        for (topic, record), result in zip(flushing, results):
            if "expect_error" in expected:
                self._compare(record, result.get("error"), expected["expect_error"])
            elif "error" in result:
                raise CaseFailed(f"{shorten(record)} has the result {shorten(result)}")
            else:
                self._sent.setdefault(topic, []).append({**record, **result})

    def _note(self, reader: str, records: list[Json]) -> None:
        for record in records:
            before = self._read.setdefault(place(record), record)
            self._compare(record, content(record), content(before))
            self._readers.setdefault(place(record), set()).add(reader)

    # ---- steps of the harness ----

    def _open_topic(self, topic: str) -> None:
        self._cluster.open_topic(topic)

    def _renew_tokens(self) -> None:
        self._helpers.enter_context(self._cluster.fresh_tokens())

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
        for proxy in self._cluster.proxies:
            proxy.loses_answers = True

    def _break_connections(self) -> None:
        for proxy in self._cluster.proxies:
            proxy.break_connections()

    def _await_stored(self, topic: str, more_than: int) -> None:
        wait_for(f"more than {more_than} records", lambda: self._cluster.stored(topic) > more_than)

    def _kill_leader(self, topic: str, partition: int) -> None:
        described = typing.cast("list[Json]", self._cluster.ask("topic", "describe", topic)["topics"])
        leader = next(int(entry["leader"]) for entry in described[0]["partitions"] if entry["partition"] == partition)
        self._cluster.brokers[leader - 1].kill()

    def _kill_broker(self, number: int) -> None:
        self._cluster.brokers[number - 1].kill()

    def _check_log(self, topic: str) -> None:
        """Each stored record once, at the place that the client was told, and in the order of sending."""
        log = {place(record): record for record in self._cluster.records(topic)}
        last: dict[int, int] = {}
        for record in self._sent[topic]:
            partition, offset = place(record)
            stored = log.pop((partition, offset), None)
            if stored is None or stored["value"] != record["value"]:
                raise CaseFailed(f"{shorten(record)} was acknowledged, and its offset has {shorten(stored)}")
            if offset <= last.get(partition, -1):
                raise CaseFailed(f"{shorten(record)} was sent after the record at offset {last[partition]}")
            last[partition] = offset
        if log:
            raise CaseFailed(f"stored twice, or never sent: {shorten(list(log.values()))}")

    def _check_values(self, topic: str, values: list[str]) -> None:
        found = [record["value"] for record in self._cluster.records(topic)]
        self._compare({"topic": topic}, found, values)

    def _check_partitions(self, topic: str, by_value: dict[str, int]) -> None:
        found = {str(record["value"]): record["partition"] for record in self._cluster.records(topic)}
        self._compare({"topic": topic}, found, by_value)

    def _read_turn(self, readers: list[list[str]]) -> None:
        for client, reader in readers:
            command = {"do": "read", "reader": reader, "count": 1000, "timeout_ms": READ_TURN_MS}
            answer = self._call(client, command)
            self._expect_no_error(command, answer)
            self._note(reader, answer["records"])

    def _await_members(self, group: str, count: int, readers: list[list[str]]) -> None:
        """Until each member has partitions. The readers go on meanwhile: a member must, to give partitions up."""

        def settled() -> bool:
            self._read_turn(readers)
            described = typing.cast("list[Json]", self._cluster.ask("group", "describe", group)["groups"])
            return len({offset["member_id"] for offset in described[0]["offsets"]} - {""}) == count

        wait_for(f"{count} members with partitions", settled)

    def _read_all(self, topic: str, readers: list[list[str]], each_reads: bool = False) -> None:
        wanted = {place(record) for record in self._sent[topic]}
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


def play(case: Json, build: pathlib.Path, command: str, closed: typing.Callable[[], ClosedCluster]) -> bool:
    began = time.monotonic()
    problem = ""
    with tempfile.TemporaryFile() as errors:
        try:
            if case.get("closed"):
                Case(case, closed(), command, errors).play()
            else:
                with Cluster(build, case.get("brokers", 1)) as cluster:
                    Case(case, cluster, command, errors).play()
        except AssertionError as failure:
            problem = str(failure)
        errors.seek(0)
        told = errors.read()[-4000:].decode(errors="replace") if problem else ""
    print(
        f"{'FAILED' if problem else 'ok':6} {case['name']:16} {time.monotonic() - began:5.1f} s  {problem}", flush=True
    )
    if told:
        print(told, flush=True)
    return not problem


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument(
        "--build", type=pathlib.Path, default=pathlib.Path("build/release"), help="a build of the project"
    )
    parser.add_argument("--driver", help="the command that starts the library's driver")
    parser.add_argument("--case", action="append", default=[], help="only this case (repeatable)")
    parser.add_argument("--closed", action="store_true", help="only the cases on a closed cluster")
    parser.add_argument("--list", action="store_true", help="print the cases and their promises")
    arguments = parser.parse_args()
    cases = {case["name"]: case for case in json.loads((HERE / "cases.json").read_text())}
    if arguments.list:
        for case in cases.values():
            print(f"{case['name']:16} {case['promise']}")
        return 0
    if not arguments.driver:
        parser.error("--driver is missing")
    if unknown := set(arguments.case) - cases.keys():
        parser.error(f"there is no case {', '.join(sorted(unknown))}; --list shows them")
    chosen = [cases[name] for name in arguments.case or cases if cases[name].get("closed") or not arguments.closed]
    build = arguments.build.resolve()
    with contextlib.ExitStack() as stack:
        closed = functools.cache(lambda: stack.enter_context(ClosedCluster(build)))
        passed = sum([play(case, build, arguments.driver, closed) for case in chosen])
    print(f"{passed} of {len(chosen)} cases passed")
    return 0 if passed == len(chosen) else 1


if __name__ == "__main__":
    sys.exit(main())
