#!/usr/bin/env python3
"""Everyday tasks with the command line, on three brokers.

  everyday_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import pathlib
import signal
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers


class Everyday(unittest.TestCase):

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(brokers.Cluster(3))

    def run_cli(self, line, stdin="", code=0):
        result = brokers.run(self.cluster.brokers[0].client, *line.split(), stdin=stdin.encode())
        self.assertEqual(result.returncode, code, f"{line}: {result.stdout.decode()} {result.stderr.decode()}")
        return result

    def out(self, line, **arguments):
        return self.run_cli(line, **arguments).stdout.decode()

    def ask(self, line):
        return json.loads(self.out(line + " -o json"))

    def listed(self, kind, field, name, flags=""):
        return next(each for each in self.ask(f"{kind} list {flags}")[kind + "s"] if each[field] == name)

    def test_records_are_found(self):
        self.run_cli("topic create found -p 3")
        self.run_cli("produce found --key-separator :", stdin="".join(f"k{i}:v{i}\n" for i in range(20)))
        self.run_cli("produce found -H source=gps -k other --value ERROR")
        find = "consume found --offset start:end "
        self.assertEqual(self.out(find + "--key k1"), "v1\n")
        self.assertIn(b"Pass --key only once.", self.run_cli(find + "--key a --key b", code=2).stderr)
        self.assertEqual(sorted(self.out(find + "--grep ^v1[89]$").split()), ["v18", "v19"])
        for words in ("--grep (?i)error", "--grep gps", "--grep othe", "-H source", "-H source=gps -n 1"):
            self.assertEqual(self.out(find + words), "ERROR\n", words)
        self.assertEqual(self.out(find + "-H source=gp") + self.out(find + "-H source --key k1"), "")
        heading, record = self.out(find + "--key k1 -o wide").splitlines()
        self.assertEqual((heading.index("KEY"), heading.index("VALUE")), (record.index("k1"), record.index("v1")))

        elsewhere = (int(self.out(find + "--key k1 -f %p")) + 1) % 3
        self.run_cli(f"produce found -k k1 -p {elsewhere} --value moved")
        for words in ("", "--all-partitions"):
            self.assertEqual(self.out(f"{find}--key k1 --grep moved {words}"), "moved\n")
        self.assertEqual(self.out(find + "--key k1 --key-partition"), "v1\n")
        missed = self.run_cli(find + "--key k1 --grep moved --key-partition -q")
        self.assertEqual(missed.stdout, b"")
        self.assertIn(b"leave out --key-partition", missed.stderr)

    def test_the_replication_factor_is_changed_by_its_number(self):
        self.run_cli("topic create copied -p 3 -r 1")
        self.run_cli("produce copied -p 1 --value kept")
        reassign = "partition reassign copied --wait -r "
        self.assertIn(b"suffice only for 3", self.run_cli(reassign + "4", code=1).stderr)
        self.run_cli(reassign + "2 --replicas 1,2", code=2)
        for count, flags in (3, ""), (2, " --yes"):
            if flags:
                self.assertIn(b"fewer replicas", self.run_cli(f"{reassign}{count}", code=2).stderr)
                self.assertIn(b"only one replica", self.run_cli(f"{reassign}1", code=2).stderr)
            self.run_cli(f"{reassign}{count}{flags}")
            replicas = [one["replicas"] for one in self.ask("partition describe copied")["partitions"]]
            self.assertEqual(sorted(broker for each in replicas for broker in each), sorted([1, 2, 3] * count))
        self.assertEqual(self.out("consume copied --offset start:end"), "kept\n")

    def test_a_large_record_is_told_the_limit_that_counts(self):
        for topic, settings, size, advice in (
                ("usual", "", 2_000_000, b"or raise max.message.bytes"),
                ("short", "-c max.message.bytes=4MB -c segment.bytes=1MB", 2_000_000, b"segment.bytes, which is"),
                ("huge", "-c max.message.bytes=10MB", 9_000_000, b"the cluster's limits.batch_bytes")):
            self.run_cli(f"topic create {topic} {settings}")
            refusal = self.run_cli(f"produce {topic} --compression none", stdin="x" * size, code=2).stderr
            self.assertIn(advice, refusal)
        self.assertNotIn(b"or raise max.message.bytes", refusal)

    def test_settings_have_units(self):
        self.run_cli("topic create units -c retention.ms=2d")
        self.run_cli("topic alter units -c retention.bytes=1GB --yes")
        self.run_cli("config set topic/units segment.bytes=64MiB")
        self.assertRegex(self.out("topic describe units"), r"retention.ms +172800000 +topic +2d\n")
        self.assertRegex(self.out("config list topic/units"), r"segment.bytes +67108864 +topic +64MiB\n")
        self.assertEqual(self.out("config get topic/units retention.bytes"), "1000000000\n")

    def test_errors_about_settings_suggest_only_similar_names(self):
        self.run_cli("topic create named")
        for scope in ("cluster", "broker/1", "group/g", "topic/named"):
            self.assertNotRegex(self.run_cli(f"config set {scope} zzz=1", code=2).stderr, b"Did you mean|docs/")
        self.assertIn(b"Did you mean 'log.level'?", self.run_cli("config set cluster log.levl=info", code=2).stderr)
        self.assertIn(b"use a whole number of bytes.",
                      self.run_cli("topic alter named --set retention.bytes=x", code=2).stderr)

    def test_a_compacted_topic_suggests_what_works(self):
        note = self.run_cli("topic create keyed -c cleanup.policy=compact").stderr.decode()
        self.run_cli(note.split("| catamaran ")[1], stdin="hello\n")
        error = self.run_cli("produce keyed", stdin="hello\n", code=2).stderr.decode()
        self.assertIn("was rejected. It has no key, which a compacted topic requires.\nhint: Pass --key", error)

    def test_a_topic_is_emptied(self):
        self.run_cli("topic create emptied -p 2")
        for partition in (0, 1):
            self.run_cli(f"produce emptied -p {partition} --value x")
        self.run_cli("produce emptied -p 0 --value y")
        partly = self.run_cli("topic delete-records emptied --all-partitions --before 2 --yes", code=8).stderr
        self.assertIn(b"Partition 1 of emptied ends at offset 1.", partly)
        self.assertNotIn(b"Nothing was deleted", partly)
        self.run_cli("topic delete-records emptied --all-partitions --before end --yes")
        self.assertEqual(self.out("consume emptied --offset start:end"), "")

    def test_a_group_replays_lags_and_drops_a_topic(self):
        self.run_cli("topic create first second")
        self.run_cli("produce first -f %T:%v", stdin="1700000000000:old\n")
        self.run_cli("produce first --value new")
        self.run_cli("group reset-offsets readers -t first -t second --to-earliest --yes")
        group = self.listed("group", "group", "readers", "--wait 60s")
        self.assertEqual(group["lag_records"], 2)
        self.assertGreater(group["lag_ms"], 3_600_000)
        self.assertIn(b"such as -1h", self.run_cli("group reset-offsets readers --to-datetime 1h", code=2).stderr)
        self.run_cli("group reset-offsets readers --to-datetime -1h --yes")
        self.assertEqual(self.listed("group", "group", "readers", "--wait 60s")["lag_records"], 1)

        self.run_cli("group delete readers --topic first --dry-run")
        self.run_cli("group delete readers --topic first --topic misspelled --yes", code=3)
        self.run_cli("group delete readers --topic first --yes")
        self.assertEqual([each["topic"] for each in self.ask("group describe readers")["groups"][0]["offsets"]],
                         ["second"])

    def test_sizes_and_replicas_while_a_broker_hangs(self):
        self.run_cli("topic create sized --assignment 1,2,3")
        self.run_cli("produce sized", stdin="x" * 100_000)
        self.run_cli("group reset-offsets sizers -t sized --to-latest --yes")
        brokers.wait_for("the size", lambda: (self.listed("topic", "name", "sized")["size_bytes"] or 0) > 300_000)
        self.assertAlmostEqual(self.listed("topic", "name", "sized")["copy_size_bytes"], 100_000, delta=10_000)
        largest = brokers.wait_for("sizes", lambda: self.ask("broker describe 2")["brokers"][0]["topic_sizes"])[0]
        self.assertEqual(largest["topic"], "sized")
        self.assertEqual(self.out("partition describe sized --under-replicated"), "No partition matches.\n")

        self.run_cli("topic create split --assignment 1 --assignment 2")
        self.run_cli("produce split -p 0 --value x")
        self.run_cli("group reset-offsets splitters -t split --to-earliest --yes")
        hanging = self.cluster.brokers[1].process
        hanging.send_signal(signal.SIGSTOP)
        self.addCleanup(self.cluster.wait_until_healthy)
        self.addCleanup(hanging.send_signal, signal.SIGCONT)
        self.assertFalse(self.listed("topic", "name", "sized")["size_is_complete"])

        def both_kinds():
            names = self.out("partition describe --under-replicated -o name").split()
            return names if "sized/0" in names and any(name.startswith("__") for name in names) else None

        internal = [name.startswith("__") for name in brokers.wait_for("replicas out of sync", both_kinds)]
        self.assertEqual(internal, sorted(internal))
        for words, code in (("", 8), ("--allow-partial", 0)):
            self.assertIn(b"Skipped", self.run_cli(f"-q consume split --offset start:end {words}", code=code).stderr)
        self.assertRegex(self.out("cluster doctor", code=10), r"under-replicated.*partitions: [a-z]")
        brokers.wait_for("the known lag", lambda: ">=1" in self.out("group list --wait 60s"))


if __name__ == "__main__":
    brokers.main()
