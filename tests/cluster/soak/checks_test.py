#!/usr/bin/env python3
"""Each check of the soak test accepts what is right, and finds each kind of fault."""

import io
import os
import pathlib
import random
import tempfile
import threading
import unittest
from collections.abc import Callable, Iterable

import checks
import growth
from checks import Record


def log(*values: bytes | None, key: bytes | None = None, start: int = 0) -> list[Record]:
    return [Record(0, offset, key, value) for offset, value in enumerate(values, start)]


class Records(unittest.TestCase):

    def finds(self, text: str, problems: Iterable[str]) -> None:
        [problem] = problems
        self.assertIn(text, problem)

    def test_transactions(self) -> None:
        committed = [b"1", b"2"]
        self.assertEqual(list(checks.transactions(committed, log(b"1", b"2"), 1)), [])
        self.finds("Missing: [b'2']", checks.transactions(committed, log(b"1"), 1))
        self.finds("repeated: [b'0']", checks.transactions(committed, log(b"0", b"1", b"2"), 1))
        self.finds("repeated: [b'2']", checks.transactions(committed, log(b"1", b"2", b"2"), 1))
        self.finds("order", checks.transactions(committed, log(b"2", b"1"), 1))
        self.finds("partition 1", checks.transactions(committed, log(b"1", b"2"), 2))

    def test_group(self) -> None:
        stored = log(b"1", b"2")
        self.assertEqual(list(checks.group(stored, {0: 2}, stored)), [])
        self.finds("skipped", checks.group(stored[1:], {0: 2}, stored))
        self.finds("aren't stored", checks.group(stored + log(b"aborted", start=5), {0: 2}, stored))
        self.finds("don't cover", checks.group(stored, {0: 1}, stored))

    def test_queue(self) -> None:
        jobs = checks.Jobs({b"1": 100, b"2": 200}, {b"1": 100, b"2": 900}, {b"1"}, {b"2"}, set())
        self.assertEqual(list(checks.queue(jobs, [b"2"])), [])
        self.finds("lost", checks.queue(jobs._replace(accepted=set()), [b"2"]))
        self.finds("weren't written", checks.queue(jobs._replace(first_ms={b"3": 1}), [b"2"]))
        self.finds("early", checks.queue(jobs._replace(first_ms={b"1": 99}), [b"2"]))
        self.finds("again", checks.queue(jobs._replace(repeated={b"1"}), [b"2"]))
        self.finds("without a dead letter", checks.queue(jobs, []))
        self.finds("weren't rejected", checks.queue(jobs, [b"1", b"2"]))

    def test_compaction(self) -> None:
        written = [(b"a", b"1"), (b"a", b"2"), (b"b", b"3"), (b"b", None)]
        last = log(b"2", key=b"a", start=1)
        self.assertEqual(list(checks.compaction(written, last)), [])
        self.finds("last value", checks.compaction(written, []))
        self.finds("last value", checks.compaction(written, log(b"1", key=b"a")))
        self.finds("last value", checks.compaction(written, last + log(b"3", key=b"b", start=2)))
        self.finds("weren't written", checks.compaction(written, log(b"9", key=b"a") + last))
        self.finds("nothing was compacted", checks.compaction(written[:2], log(b"1", b"2", key=b"a")))

    def test_mirror(self) -> None:
        source = log(b"1", b"2", key=b"a")
        self.assertEqual(list(checks.mirror(source, source, False)), [])
        self.assertEqual(list(checks.mirror(source, source[1:], True)), [])
        self.finds("lacks", checks.mirror(source, source[1:], False))
        self.finds("only the copy", checks.mirror(source[1:], source, False))
        for is_compacted in (False, True):
            self.assertTrue(list(checks.mirror(source, log(b"1", b"2", key=b"a", start=1), is_compacted)))
            self.assertTrue(list(checks.mirror(source, source[:1], is_compacted)))


class Growth(unittest.TestCase):

    def grows(self, memory: Callable[[float], float], minutes: int = 60) -> bool | None:
        """`memory` takes minutes. Samples have noise and rare peaks."""
        draw = random.Random(1)
        samples = growth.Samples(io.StringIO())
        for seconds in range(0, minutes * 60, 10):
            noise = draw.uniform(-5, 5) + 500 * (draw.random() < 0.05)
            samples.add(seconds, "phase", "steady", {growth.MEMORY: 100})
            samples.add(seconds, "phase", "tried", {growth.MEMORY: 100 + memory(seconds / 60) + noise})
        *_, row = samples.table()
        verdict = {"NO": True, "yes": False, "too short to judge": None}[row.split("|")[-2].strip()]
        self.assertEqual(len(list(samples.problems())), bool(verdict))
        return verdict

    def test_a_leak_fails(self) -> None:
        self.assertIs(self.grows(lambda minute: 1.3 * minute), True)
        self.assertIs(self.grows(lambda minute: 5 * minute, minutes=15), True)
        self.assertIs(self.grows(lambda minute: 30 * (minute // 10)), True)

    def test_state_that_grows_across_restarts_fails(self) -> None:
        self.assertIs(self.grows(lambda minute: 2 * minute + 40 * (minute % 1)), True)

    def test_what_levels_off_passes(self) -> None:
        self.assertIs(self.grows(lambda minute: 0), False)
        self.assertIs(self.grows(lambda minute: min(10 * minute, 250)), False)  # a cache fills
        self.assertIs(self.grows(lambda minute: 100 * (minute > 40)), False)  # one step
        self.assertIs(self.grows(lambda minute: 40 * (minute % 1)), False)  # restarts

    def test_a_short_series_is_not_judged(self) -> None:
        self.assertIsNone(self.grows(lambda minute: 100 * minute, minutes=3))

    def test_sees_what_a_process_takes(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "cars-0"
        folder.mkdir()
        before = growth.of_process(os.getpid())
        for name in (f"{0:020}.log", f"{1:020}.log", "other"):
            self.enterContext((folder / name).open("w"))
        (folder / f"{0:020}.log").unlink()
        memory = b"x" * (32 << 20)
        ends = threading.Event()
        self.addCleanup(ends.set)
        threading.Thread(target=ends.wait).start()
        after = growth.of_process(os.getpid())
        self.assertEqual([after[each] - before[each] for each in (growth.DESCRIPTORS, growth.THREADS)], [2, 1])
        self.assertGreater(after[growth.MEMORY] - before[growth.MEMORY], 0.9 * len(memory) / 2**20)


if __name__ == "__main__":
    unittest.main()
