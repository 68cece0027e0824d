"""A producer and a consumer group that run in turns, and the books of what they sent and read."""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable

from brokers import WAIT_SECONDS_MAX, Broker
from cluster import Cluster
from driver import CaseFailed, Driver, Json, check_log, place, shorten

TOPIC = "t"
GROUP = "g"
KEYS = [f"k{number}" for number in range(12)]  # a turn sends one record for each
PAUSE_SECONDS_MAX = 20
READ_TURN_MS = 200
TURNS_PER_COMMIT = 3


class Traffic:
    """Each value is sent once. Fails as soon as a record fails, is skipped, or isn't read within PAUSE_SECONDS_MAX."""

    def __init__(self, cluster: Cluster, driver: Driver) -> None:
        self.cluster = cluster
        self.driver = driver
        self.readers: list[str] = []  # that a turn reads with
        self.commits = True  # whether some turns commit explicitly
        self.pause_seconds = 0.0  # the longest time from sending a record to reading it
        self.repeats = 0
        self.failed_commits: list[Json] = []
        self._patience_seconds = PAUSE_SECONDS_MAX
        self._turns = 0
        self._sent = 0
        self._flushing: list[Json] = []
        self._acknowledged: list[Json] = []
        self._unread: dict[str, float] = {}  # when each value was sent, oldest first
        self._read: dict[tuple[int, int], str] = {}
        self._positions: dict[int, int] = {}  # by partition: the first offset that no reader has returned

    # ---- single calls ----

    def subscribe(self, reader: str, **options: object) -> None:
        self.driver.do("subscribe", reader=reader, group=GROUP, topics=[TOPIC], **options)
        self.readers.append(reader)

    def close(self, reader: str) -> None:
        self.readers.remove(reader)
        self.driver.do("close_reader", reader=reader)

    def send(self, rounds: int = 1, padding: int = 0, driver: Driver | None = None, **where: int) -> None:
        """Sends records for all keys, without waiting. No compression can shrink the `padding` random bytes."""
        records = [{"key": key, "value": f"{self._sent + number}.{secrets.token_hex(padding)}"}
                   for number, key in enumerate(KEYS * rounds)]
        self._sent += len(records)
        self._flushing += records
        self._unread |= {record["value"]: time.monotonic() for record in records}
        (driver or self.driver).do("send", topic=TOPIC, records=records, **where)

    def flush(self, driver: Driver | None = None, may_fail: bool = False) -> list[Json]:
        """Returns the records that were stored, with partition and offset."""
        flushing, self._flushing = self._flushing, []
        results = (driver or self.driver).do("flush")["results"]
        if len(results) != len(flushing):
            raise CaseFailed(f"{len(flushing)} records were sent, and flush has {len(results)} results")
        stored = []
        for record, result in zip(flushing, results, strict=True):
            if "error" not in result:
                stored.append(record | result)
            elif may_fail:  # reading one of these records fails the case
                self._unread.pop(record["value"], None)
            else:
                raise CaseFailed(f"{shorten(record)} has the result {shorten(result)}")
        self._acknowledged += stored
        return stored

    def read(self, reader: str, count: int = 1000, timeout_ms: int = READ_TURN_MS, commit: bool = False) -> None:
        answer = self.driver.do("read", reader=reader, count=count, timeout_ms=timeout_ms, commit=commit)
        for record in answer["records"]:
            self._note(record)
        if "commit_error" in answer:
            self.failed_commits.append(answer["commit_error"])

    def commit(self, reader: str) -> None:
        if error := self.driver.call("commit", reader=reader).get("error"):
            self.failed_commits.append(error)

    def position(self, partition: int) -> int:
        return self._positions.get(partition, 0)

    def _note(self, record: Json) -> None:
        partition, offset = place(record)
        position = self.position(partition)
        if offset > position:
            raise CaseFailed(f"{shorten(record)} was read, and the offset {position} before it was skipped")
        if offset < position:
            if self._read[partition, offset] != record["value"]:
                raise CaseFailed(f"{shorten(record)} was read before with the value {self._read[partition, offset]}")
            self.repeats += 1
            return
        if record["value"] not in self._unread:
            raise CaseFailed(f"{shorten(record)} was stored twice, or has failed")
        self._check_pause()
        self.pause_seconds = max(self.pause_seconds, time.monotonic() - self._unread.pop(record["value"]))
        self._positions[partition] = offset + 1
        self._read[partition, offset] = record["value"]

    def _check_pause(self) -> None:
        value, sent_at = next(iter(self._unread.items()), ("", time.monotonic()))
        if (waited := time.monotonic() - sent_at) > self._patience_seconds:
            raise CaseFailed(f"{len(self._unread)} records are unread, and {value[:20]} was sent {waited:.0f} s ago")

    # ---- turns ----

    def turn(self, sends: bool = True) -> None:
        if sends:
            self.send()
        self._turns += 1
        for reader in self.readers:
            self.read(reader, commit=self.commits and self._turns % TURNS_PER_COMMIT == 0)
        self._check_pause()

    def until(self, what: str, condition: Callable[[], object], seconds: float = WAIT_SECONDS_MAX) -> None:
        """Sends and reads until the condition is true."""
        deadline = time.monotonic() + seconds
        self.turn()
        while not condition():
            if time.monotonic() > deadline:
                raise CaseFailed(f"waited {seconds} s for {what}")
            self.turn()

    def get_through(self) -> None:
        """Sends and reads until records that are sent now have been read, in all partitions."""
        self.send()
        awaited = set(self._unread)
        self.until("the records", lambda: awaited.isdisjoint(self._unread))

    def drain(self) -> None:
        """Reads all that was sent."""
        self.flush()
        while self._unread:
            self.turn(sends=False)

    def start(self, reader: str = "one", **options: object) -> None:
        """Subscribes, and waits for the first records. The time that a process needs to start is no pause."""
        self._patience_seconds = WAIT_SECONDS_MAX
        self.send()
        self.subscribe(reader, **options)
        self.drain()
        self._patience_seconds, self.pause_seconds = PAUSE_SECONDS_MAX, 0.0

    def get_busy(self) -> None:
        """Afterwards, records are in every state: being sent, fetched ahead, returned and not committed."""
        self.send(rounds=5)
        self.flush()
        for reader in self.readers:
            self.read(reader, count=7, timeout_ms=PAUSE_SECONDS_MAX * 1000)
        self.send()

    def brokers_in_use(self, partition: int) -> list[Broker]:
        """Those whose proxies carry the partition's records to the consumer and from the producer: one or two."""
        self.drain()
        proxies = self.cluster.proxies
        for proxy in proxies.values():
            proxy.request_bytes = proxy.answer_bytes = 0
        self.send(rounds=4, padding=450, partition=partition)
        self.drain()
        consumers = max(proxies, key=lambda broker: proxies[broker].answer_bytes)
        producers = max(proxies, key=lambda broker: proxies[broker].request_bytes)
        if min(proxies[consumers].answer_bytes, proxies[producers].request_bytes) < 4 * len(KEYS) * 450 / len(proxies):
            raise CaseFailed("the records passed no proxy")
        return list(dict.fromkeys([consumers, producers]))

    # ---- checks ----

    def check_committed(self) -> None:
        """The committed offsets are right behind the records that were read."""
        offsets = self.cluster.group(GROUP)["offsets"]
        committed = {entry["partition"]: entry["offset"] for entry in offsets if entry["offset"]}
        if committed != self._positions:
            raise CaseFailed(f"the committed offsets are {committed}, and the group has read up to {self._positions}")

    def check_members(self, count: int) -> list[Json]:
        members: list[Json] = self.cluster.group(GROUP)["members"]
        if len(members) != count:
            raise CaseFailed(f"{count} consumers run, and the group has {len(members)} members: {shorten(members)}")
        return members

    def check_failed_commits(self, count_max: int) -> None:
        """Counts since the last check."""
        failed, self.failed_commits = self.failed_commits, []
        if len(failed) > count_max:
            raise CaseFailed(f"{len(failed)} commits failed, and {count_max} can: {shorten(failed)}")

    def check_records(self) -> None:
        """All that was sent is stored once, and was read."""
        self.drain()
        check_log(self._acknowledged, self.cluster.records(TOPIC))

    def forget_topic(self) -> None:
        """Its offsets start at 0 again."""
        self._acknowledged, self._read, self._positions = [], {}, {}

    def finish(self, repeats_max: int, failed_commits_max: int = 0) -> str:
        """Checks everything, closes the readers, and returns the figures of the case."""
        self.check_records()
        self.check_failed_commits(failed_commits_max)
        if self.repeats > repeats_max:
            raise CaseFailed(f"{self.repeats} records were read again, and {repeats_max} can be")
        for reader in list(self.readers):
            self.driver.do("commit", reader=reader)
            self.close(reader)
        self.check_committed()
        return f"{self._sent} records, {self.repeats} repeated, longest pause {self.pause_seconds:.1f} s"
