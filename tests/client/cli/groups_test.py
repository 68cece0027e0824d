#!/usr/bin/env python3
"""Consumer groups end to end: catamaran consume --group and catamaran group, and the examples that have nothing
but generated stubs, each against a real broker.

  groups_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers

ROOT = pathlib.Path(__file__).resolve().parents[3]
EXAMPLES = ROOT / "client/examples"
NODE_PACKAGE = ROOT / "client/node"
LINES_SECONDS_MAX = 60
READ = "--exit-when-read=60s"


class Member:
    """A process that prints records, one a line, into a file."""

    def __init__(self, address, *words, environment=None):
        self.out = tempfile.NamedTemporaryFile()
        self.err = tempfile.NamedTemporaryFile()
        self.process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=self.out, stderr=self.err,
                                        env={**brokers.environment(address), **(environment or {})})

    def lines(self):
        return pathlib.Path(self.out.name).read_text().split("\n")[:-1]  # without one that is being written

    def notes(self):
        return pathlib.Path(self.err.name).read_text()

    def wait_for(self, done):
        """Until done() holds, which is looked at whenever the process could have gone on."""
        deadline = time.monotonic() + LINES_SECONDS_MAX
        while not done():
            if time.monotonic() > deadline:
                raise AssertionError(f"still {len(self.lines())} lines; {self.notes()}")
            try:
                self.process.wait(timeout=0.05)
            except subprocess.TimeoutExpired:
                continue
            if not done():
                raise AssertionError(f"ended with {self.process.returncode}: {self.notes()}")

    def stop(self):
        self.process.terminate()
        return self.process.wait(timeout=brokers.WAIT_SECONDS_MAX)

    def close(self):
        self.process.kill()
        self.process.wait()
        self.out.close()
        self.err.close()


class Groups(unittest.TestCase):

    @classmethod
    def setUpClass(cls):
        cls.broker = cls.enterClassContext(brokers.Broker())

    def run_cli(self, *words, code=0, stdin=b""):
        result = brokers.run(self.broker.client, *words, stdin=stdin)
        self.assertEqual(result.returncode, code, f"{words}: {result.stdout.decode()} {result.stderr.decode()}")
        return result

    def json_of(self, *words, code=0):
        return json.loads(self.run_cli(*words, "-o", "json", code=code).stdout)

    def describe(self, group):
        return self.json_of("group", "describe", group)["groups"][0]

    def produce(self, topic, first, last):
        lines = [f"{topic} {i}" for i in range(first, last)]
        text = "".join(line + "\n" for line in lines)
        self.run_cli("produce", topic, "--linger", "0ms", "--batch-bytes", "1k", stdin=text.encode())
        return lines

    def member(self, *words, environment=None):
        member = Member(self.broker.client, *words, environment=environment)
        self.addCleanup(member.close)
        return member

    def test_a_group_remembers_what_was_printed(self):
        self.run_cli("topic", "create", "kept", "-p", "3")
        stored = self.produce("kept", 0, 50)
        first = self.run_cli("consume", "kept", "--group", "kept-readers", "-n", "20").stdout.decode().splitlines()
        second = self.run_cli("consume", "kept", "-g", "kept-readers", "-n", "30").stdout.decode().splitlines()
        self.assertEqual(sorted(first + second), sorted(stored))

        group = self.describe("kept-readers")
        self.assertEqual((group["state"], group["lag_records"], group["members"]), ("empty", 0, []))
        self.assertEqual(sum(p["offset"] for p in group["offsets"]), 50)
        self.assertIn(b"kept-readers", self.run_cli("group", "list", "-o", "name").stdout)
        self.assertIn(b"kept-readers\n", self.run_cli("__complete", "group", "describe", "kept-").stdout)
        self.produce("kept", 50, 53)
        self.assertEqual({p["lag_cause"] for p in self.describe("kept-readers")["offsets"] if p["lag_records"]},
                         {"nobody_reads"})

    def test_records_that_nobody_saw_are_not_marked_as_read(self):
        self.run_cli("topic", "create", "cut")
        self.run_cli("produce", "cut", stdin=b"".join(b"%d\n" % i for i in range(30_000)))
        reader = subprocess.Popen([brokers.CATAMARAN, "consume", "cut", "--group", "cutters"], stdout=subprocess.PIPE,
                                  stderr=subprocess.DEVNULL, env=brokers.environment(self.broker.client))
        self.assertEqual(reader.stdout.readline(), b"0\n")
        reader.stdout.close()  # as head does
        self.assertEqual(reader.wait(timeout=brokers.WAIT_SECONDS_MAX), 0)
        self.assertEqual([p["offset"] for p in self.describe("cutters")["offsets"]], [0])
        again = self.run_cli("consume", "cut", "--group", "cutters", "-n", "2").stdout
        self.assertEqual(again, b"0\n1\n")
        self.assertEqual([p["offset"] for p in self.describe("cutters")["offsets"]], [2])

    def test_a_misspelt_topic_is_named(self):
        member = self.member(brokers.CATAMARAN, "consume", "tpyo", "--group", "typists")
        member.wait_for(lambda: "Topic tpyo doesn't exist" in member.notes())
        self.assertIn(b"Topic tpyo doesn't exist",
                      self.run_cli("group", "describe", "typists").stdout)

    def test_a_topic_that_is_deleted_under_its_reader_is_no_error(self):
        self.run_cli("topic", "create", "short-lived")
        self.run_cli("produce", "short-lived", "--value", "read")
        member = self.member(brokers.CATAMARAN, "consume", "short-lived", "--group", "survivors")
        member.wait_for(lambda: "read" in member.lines())
        self.run_cli("topic", "delete", "short-lived", "--yes")
        member.wait_for(lambda: "Topic short-lived doesn't exist" in member.notes())
        self.assertNotIn("error", member.notes())

    def test_two_signals_at_once_are_one(self):
        """timeout(1) sends SIGTERM to the process, and again to its group."""
        self.run_cli("topic", "create", "twice")
        member = self.member(brokers.CATAMARAN, "consume", "twice", "--group", "twice-readers")
        member.wait_for(lambda: "Assigned: twice-0" in member.notes())
        began = time.monotonic()
        member.process.terminate()
        member.process.terminate()
        self.assertEqual(member.process.wait(timeout=brokers.WAIT_SECONDS_MAX), 130)
        # Half a second later, which a busy machine can cause, the second one ends it at once.
        late = time.monotonic() - began >= 0.5
        self.assertTrue(late or not self.describe("twice-readers")["members"])

    def test_reset_and_delete(self):
        self.run_cli("topic", "create", "moved", "-p", "1")
        self.produce("moved", 0, 10)
        self.run_cli("consume", "moved", "-g", "movers", "-n", "10")

        def offset():
            return self.describe("movers")["offsets"][0]["offset"]

        would = self.json_of("group", "reset-offsets", "movers", "--to-earliest", "--dry-run")
        self.assertEqual((would["offsets"][0]["previous_offset"], would["offsets"][0]["offset"]), (10, 0))
        asked = self.run_cli("group", "reset-offsets", "movers", "--to-earliest", "-o", "json", code=2)
        self.assertIn("--yes", asked.stderr.decode())
        self.assertEqual(offset(), 10)
        saved = self.run_cli("group", "describe", "movers", "-o", "json").stdout
        for words, expected in [(("--to-earliest",), 0), (("--shift-by", "4"), 4), (("--to-offset", "7"), 7),
                                (("--to-datetime", "2026-01-01"), 0), (("--to-latest",), 10),
                                (("--shift-by", "-99"), 0)]:
            self.run_cli("group", "reset-offsets", "movers", *words, "--yes")
            self.assertEqual(offset(), expected, words)
        self.run_cli("group", "reset-offsets", "movers", "--from-file", "-", "--yes", stdin=saved)
        self.assertEqual(offset(), 10)

        self.run_cli("group", "delete", "movers", "--yes")
        gone = self.run_cli("group", "describe", "movers", "-o", "json", code=3)
        self.assertEqual(brokers.error_of(gone)["reason"], "UNKNOWN_GROUP")

    def test_members_share_the_work_and_a_live_group_can_be_moved(self):
        self.run_cli("topic", "create", "shared", "-p", "4")
        command = (brokers.CATAMARAN, "consume", "shared", "--group", "sharers")
        first = self.member(*command)
        first.wait_for(lambda: "Assigned: shared" in first.notes())
        second = self.member(*command)
        second.wait_for(lambda: "Assigned: shared" in second.notes())
        stored = self.produce("shared", 0, 200)
        self.run_cli("group", "describe", "sharers", READ)
        self.assertEqual(sorted(first.lines() + second.lines()), sorted(stored))
        group = self.describe("sharers")
        self.assertEqual([len(m["owned"]) for m in group["members"]], [2, 2])

        refused = self.run_cli("group", "reset-offsets", "sharers", "--to-earliest", "-y", "-o", "json", code=4)
        self.assertEqual(brokers.error_of(refused)["reason"], "GROUP_NOT_EMPTY")
        self.run_cli("group", "reset-offsets", "sharers", "--to-earliest", "--fence", "--yes")
        first.wait_for(lambda: len(first.lines() + second.lines()) >= 400)

        # Who leaves is replaced at once, not when its session ends.
        self.assertEqual(first.stop(), 130)
        before = len(second.lines())
        self.produce("shared", 200, 240)
        second.wait_for(lambda: len(second.lines()) >= before + 40)

    def share_with_example(self, name, *words, environment=None):
        """An example reads, is stopped, and another run goes on where it was."""
        topic, group = "example-" + name, name + "-readers"
        self.run_cli("topic", "create", topic, "-p", "2")
        stored = self.produce(topic, 0, 60)
        command = (*words, self.broker.client, group, topic)
        first = self.member(*command, environment=environment)
        first.wait_for(lambda: len(first.lines()) >= 60)
        self.assertEqual(sorted(first.lines()), sorted(stored))
        # Larger than what gRPC's clients take by default; compressed it's a small batch.
        large = "x" * (5 << 20)
        self.run_cli("produce", topic, "--compression", "zstd", "--value-file", "-", stdin=large.encode())
        first.wait_for(lambda: len(first.lines()) >= 61)
        self.assertIn(large, first.lines())
        self.run_cli("group", "describe", group, READ)
        self.assertEqual(first.stop(), 0, first.notes())
        more = self.produce(topic, 60, 90)
        second = self.member(*command, environment=environment)
        second.wait_for(lambda: len(second.lines()) >= 30)
        self.assertEqual(sorted(second.lines()), sorted(more))
        # What is deleted before it's read is told.
        self.assertEqual(second.stop(), 0, second.notes())
        self.produce(topic, 90, 120)
        for partition in range(2):
            self.run_cli("topic", "delete-records", topic, "-p", str(partition), "--before", "end", "--yes")
        third = self.member(*command, environment=environment)
        third.wait_for(lambda: "can't be read any more; resumes at offset" in third.notes())
        rest = self.produce(topic, 120, 130)
        third.wait_for(lambda: len(third.lines()) >= 10)
        self.assertEqual(sorted(third.lines()), sorted(rest))

    def test_python_with_generated_stubs(self):
        stubs = tempfile.mkdtemp(prefix="catamaran-stubs.")
        self.addCleanup(shutil.rmtree, stubs)
        plugin = shutil.which("grpc_python_plugin")
        subprocess.run(
            ["protoc", "-I", ROOT / "proto", "--python_out=" + stubs, "--grpc_out=" + stubs,
             "--plugin=protoc-gen-grpc=" + plugin,
             *("catamaran/v1/" + name + ".proto" for name in ("common", "records", "group_service"))], check=True)
        # Debian's Python has Debian's grpcio.
        self.share_with_example("python", "/usr/bin/python3", str(EXAMPLES / "python/consume.py"),
                                environment={"PYTHONPATH": stubs})

    def test_node_with_loaded_protos(self):
        subprocess.run([ROOT / "tests/tools/fetch.sh", "node"], check=True)
        self.share_with_example("node", "node", str(NODE_PACKAGE / "consume.mjs"))


if __name__ == "__main__":
    brokers.main()
