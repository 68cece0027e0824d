#!/usr/bin/env python3
"""catamaran queue against a real broker.

  queues_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import os
import pathlib
import select
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers

COUNTS = ("waiting", "locked", "delayed", "dying", "dead")


def is_running(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] != "Z"
    except OSError:
        return False


class Queues(unittest.TestCase):
    """Each test has a topic and a queue, both called self.name."""

    @classmethod
    def setUpClass(cls):
        cls.broker = cls.enterClassContext(brokers.Broker(console=True))

    def setUp(self):
        self.name = self.id().rsplit(".", 1)[1].replace("_", "-")
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.run_cli("topic", "create", self.name, "-p", "1", "-c", "max.message.bytes=4MiB")

    def run_cli(self, *words, code=0, stdin=b""):
        result = brokers.run(self.broker.client, *words, stdin=stdin)
        self.assertEqual(result.returncode, code, f"{words}: {result.stdout.decode()} {result.stderr.decode()}")
        return result

    def queue(self, command, *words, code=0):
        return self.run_cli("queue", command, self.name, *words, code=code)

    def json_of(self, command, *words):
        polls = ["--allow-partial"] if command == "describe" else []
        return json.loads(self.queue(command, *words, *polls, "-o", "json").stdout)

    def create(self, values, *flags):
        self.queue("create", "--topic", self.name, "--backoff", "none", *flags)
        self.run_cli("produce", self.name, stdin="".join(f"{value}\n" for value in values).encode())

    def start(self, *words, stdout=subprocess.PIPE):
        process = self.enterContext(
            subprocess.Popen([brokers.CATAMARAN, "queue", "receive", self.name, *words], stdout=stdout,
                             stderr=subprocess.PIPE, env=brokers.environment(self.broker.client), bufsize=0))
        self.addCleanup(process.kill)
        return process

    def await_counts(self, **counts):
        expected = dict.fromkeys(COUNTS, 0) | counts
        brokers.wait_for(lambda: f"{expected} in {self.json_of('describe')}",
                         lambda: expected.items() <= self.json_of("describe").items())

    def attempts(self, records):
        """Accepts so many records, and returns their delivery counts."""
        return self.queue("receive", "-n", str(records), "--", "printenv", "CATAMARAN_DELIVERY_COUNT").stdout.split()

    def settings(self):
        return {each["name"]: each["value"] for each in self.json_of("describe")["settings"]}

    def reasons(self, count, topic=None):
        """Of the dead letters, by value."""
        printed = self.run_cli("consume", topic or f"dlq.{self.name}", "-n", str(count), "-o", "json").stdout
        return {letter["value"]: header["value"] for letter in brokers.json_lines(printed)
                for header in letter["headers"] if header["key"] == "__dlq.errors.message"}

    def test_life(self):
        self.queue("create", "-t", self.name, "--dry-run")
        self.assertIn(b"catamaran queue list", self.queue("describe", code=3).stderr)
        self.queue("alter", "--attempts", "3", code=3)
        self.queue("receive", code=3)
        self.queue("create", "-t", "absent", code=3)
        self.queue("create", "-t", self.name, "--attempts", "7", "--lock", "1m", "--backoff", "1s,2m", "--order-by-key",
                   "--from", "-1h", "-c", "share.partition.max.record.locks=500")
        self.queue("create", "-t", self.name, code=4)
        self.assertEqual(self.json_of("create", "-t", self.name, "--if-not-exists")["outcome"], "exists")
        wanted = {"share.delivery.count.limit": "7", "share.record.lock.duration.ms": "60000", "share.ordering": "key",
                  "share.retry.backoff.ms": "1000,120000", "share.auto.offset.reset": "by_duration:PT3600S",
                  "share.partition.max.record.locks": "500"}
        self.assertLessEqual(wanted.items(), self.settings().items())
        self.queue("alter", "--no-order", "-c", "share.retry.backoff.ms=5s,1m", "--unset", "share.delivery.count.limit")
        wanted |= {"share.ordering": "none", "share.retry.backoff.ms": "5000,60000", "share.delivery.count.limit": "5"}
        self.assertLessEqual(wanted.items(), self.settings().items())

        self.run_cli("produce", self.name, stdin=b"a\nb\n")
        self.await_counts(waiting=2)
        listed = self.run_cli("queue", "list", "--allow-partial")  # another test's topic can be in the trash
        self.assertRegex(listed.stdout.decode(), rf"\n{self.name} +{self.name} +2 +0 +0 +0 ")
        self.assertRegex(self.queue("describe").stdout.decode(), r"Waiting: +2\n")

        self.queue("delete", code=2)
        self.queue("delete", "--dry-run")
        self.queue("delete", "--yes")
        self.queue("delete", "--yes", code=3)
        self.queue("delete", "--yes", "--if-exists")

    def test_group_or_queue(self):
        self.create("a")
        self.run_cli("consume", self.name, "--group", "readers", "-n", "1")
        self.assertIn(b"catamaran group describe readers", self.run_cli("queue", "describe", "readers", code=4).stderr)
        self.assertIn(f"catamaran queue describe {self.name}".encode(),
                      self.run_cli("group", "describe", self.name, code=3).stderr)

    def test_a_topic_says_who_reads_it(self):
        self.create("abc")
        self.run_cli("consume", self.name, "--group", "auditors", "-n", "1")
        self.run_cli("topic", "create", "unread")
        read, unread = json.loads(self.run_cli("topic", "describe", self.name, "unread", "-o", "json").stdout)["topics"]
        self.assertEqual([(each["kind"], each["name"], each["unfinished"]) for each in read["readers"]],
                         [("queue", self.name, 3), ("group", "auditors", 2)])
        self.assertEqual((unread["readers"], unread["readers_are_complete"]), ([], True))
        for topic, groups in ((self.name, ["auditors"]), ("unread", []), ("absent", [])):  # the broker filters
            request = urllib.request.Request(f"http://{self.broker.console}/api/catamaran.v1.GroupService/ListGroups",
                                             json.dumps({"topic": topic}).encode(),
                                             {"Content-Type": "application/json"})
            with urllib.request.urlopen(request, timeout=30) as answer:
                self.assertEqual([each["group"] for each in json.load(answer).get("groups", [])], groups)
        self.assertRegex(self.run_cli("topic", "describe", self.name).stdout.decode(), r"\nauditors +group +0 +2\n")
        self.assertIn(f"The dead letters of queue {self.name} go to dlq.{self.name}.",
                      self.run_cli("topic", "delete", f"dlq.{self.name}", "--dry-run").stdout.decode())
        for said in (self.run_cli("topic", "delete", self.name, "--dry-run").stdout,
                     self.run_cli("topic", "delete", self.name, code=2).stderr,
                     self.run_cli("topic", "delete", self.name, "--yes").stderr):
            self.assertIn(f"Queue {self.name} reads {self.name}, and hasn't finished 3 of these", said.decode())
            self.assertIn(f"Group auditors reads {self.name}, and hasn't read 2 of these records.", said.decode())

    def test_the_health_shows_dead_records_and_stays_healthy(self):
        self.create("a", "--attempts", "1")
        self.queue("receive", "-n", "1", "--", "false")
        self.await_counts(dead=1)
        self.assertEqual(self.json_of("describe")["died_last_minute"], 1)
        self.run_cli("queue", "create", "zz-worse", "--topic", self.name, "--attempts", "1")
        self.run_cli("produce", self.name, stdin=b"b\n" * 20)
        self.run_cli("queue", "receive", "zz-worse", "-n", "21", "--", "false")
        self.addCleanup(self.run_cli, "queue", "delete", "zz-worse", "--yes")
        worse = b"\nwarning: Queue 'zz-worse' has 21 dead records."
        brokers.wait_for("the finding", lambda: worse in self.run_cli("cluster", "health").stdout)
        self.assertIn(worse + b"\nwarning: Queue '", self.run_cli("cluster", "health").stdout)  # the first line of two
        self.assertIn(b"healthy, but work needs attention", self.run_cli("cluster", "health").stdout)
        metrics = self.broker.get("/metrics")[1]
        for gauge, value in (("died_last_minute", 21), ("held_up", 0)):
            self.assertIn(f'catamaran_queue_{gauge}{{queue="zz-worse"}} {value}\n', metrics)
        self.assertIn(f'catamaran_queue_workers{{queue="{self.name}"}} 0\n', metrics)

    def test_workers_name_themselves(self):
        self.create("")
        self.queue("receive", "--client-id", "x" * 65, code=2)
        self.start()
        self.start("--client-id", "mailer 2")
        brokers.wait_for("both workers", lambda: sorted(
            each["client_id"] for each in self.json_of("describe")["workers"]) == ["catamaran-cli", "mailer 2"])

    def test_a_queue_without_its_topic_says_so(self):
        self.create("a")
        self.run_cli("topic", "delete", self.name, "--yes")
        self.assertRegex(self.queue("describe", code=8).stdout.decode(),
                         f"Incomplete: .*'{self.name}' is in the trash")
        self.run_cli("queue", "list", code=8)
        self.addCleanup(self.queue, "delete", "--yes")
        self.run_cli("topic", "purge", self.name, "--yes")
        self.assertRegex(self.queue("describe", "--allow-partial").stdout.decode(),
                         f"Incomplete: .*'{self.name}' doesn't exist")

    def test_a_worker_fails_if_records_were_deleted(self) -> None:
        self.create("abcd")
        self.queue("receive", "-n", "1")
        for before, words, code, value in (("2", (), 8, b"c\n"), ("4", ("--allow-partial",), 0, b"e\n")):
            self.run_cli("produce", self.name, "--value", "e")
            self.run_cli("topic", "delete-records", self.name, "-p", "0", "--before", before, "--yes")
            brokers.wait_for("the queue's new start", lambda start=int(before): (
                self.json_of("describe")["partitions"][0]["start_offset"] == start))
            done = self.queue("receive", "-n", "1", *words, code=code)
            self.assertEqual(done.stdout, value)
            self.assertIn(b"were deleted before the queue", done.stderr)

    def test_a_dead_record_needs_no_letter_for_a_redrive(self) -> None:
        self.create(["bad"], "--no-dead-letters", "--attempts", "1")
        self.queue("receive", "-n", "1", "--", "false")
        self.await_counts(dead=1)
        self.assertRegex(self.queue("describe").stdout.decode(), "Dead letters: +none: dead records are kept")
        self.queue("redrive", "--yes")
        self.assertEqual(self.queue("receive", "-n", "1").stdout, b"bad\n")

    def test_says_what_can_delete_jobs_and_what_has(self) -> None:
        self.assertNotIn(b"can delete jobs", self.queue("create", "-t", self.name, "--dry-run").stderr)
        self.run_cli("topic", "create", "brief", "-c", "retention.ms=1h", "-c", "cleanup.policy=compact,delete")
        warning = b"Topic brief has retention.ms=1h and cleanup.policy=compact, so it can delete jobs"
        self.assertIn(warning, self.queue("create", "-t", "brief", "--dry-run").stderr)
        self.create("abc")
        self.addCleanup(self.queue, "delete", "--yes")
        self.assertIn(warning, self.queue("alter", "-t", "brief", "--dry-run").stderr)
        self.run_cli("topic", "delete-records", self.name, "-p", "0", "--before", "2", "--yes")
        self.await_counts(waiting=1, deleted=2)
        self.assertRegex(self.queue("describe").stdout.decode(), "Jobs at risk: .* up to 2 records")
        gauge = f'catamaran_queue_deleted_records{{queue="{self.name}"}} 2\n'
        brokers.wait_for(gauge, lambda: gauge in self.broker.get("/metrics")[1])

    def test_other_dead_letters(self):
        self.create(["bad"], "--no-dead-letters", "--attempts", "1")
        self.run_cli("topic", "create", "plain")
        self.assertIn(b"topic alter plain", self.queue("alter", "--dead-letters", "plain", code=2).stderr)
        self.queue("alter", "--dead-letters", self.name, code=2)
        self.queue("alter", "--dead-letters", "graves", "--lock", "1ms", code=2)
        self.queue("alter", "--dead-letters", "graves", "--dry-run")
        self.run_cli("topic", "describe", "graves", code=3)
        self.queue("alter", "--dead-letters", "graves")
        self.queue("receive", "-n", "1", "--exec", "false")
        self.assertEqual(self.reasons(1, "graves"), {"bad": "The command exited with code 1."})

    def test_print_and_reset(self):
        self.create("abcde")
        self.assertEqual(self.queue("receive", "-n", "2").stdout, b"a\nb\n")
        self.await_counts(waiting=3)
        self.assertEqual(self.queue("receive", "--max-records", "3", "-f", "%o:%v ").stdout, b"2:c 3:d 4:e ")
        self.assertEqual(self.queue("receive", "--wait", "100ms").stdout, b"")
        self.queue("reset", "--to-earliest", code=2)
        move, = self.json_of("reset", "--to-earliest", "--dry-run")["offsets"]
        self.assertEqual((move["previous_offset"], move["offset"]), (5, 0))
        self.queue("reset", "--shift-by", "-1", "--yes")
        self.assertEqual(self.queue("receive", "-n", "1").stdout, b"e\n")

    def test_unread_output_is_not_accepted(self):
        self.create("abc")
        unread = self.start()
        self.await_counts(locked=3)
        unread.stdout.close()
        self.assertEqual(unread.wait(brokers.WAIT_SECONDS_MAX), 0)
        with open("/dev/full", "wb") as full:
            self.assertEqual(self.start(stdout=full).wait(brokers.WAIT_SECONDS_MAX), 1)
        self.assertEqual(self.attempts(3), [b"1"] * 3)

    def test_what_a_command_gets(self):
        self.create([])
        records = [{"key": "k $HOME", "value": "$(x); y"}, {"key": "a\0b", "value": None}, {"key_base64": "/w=="},
                   {"key": "k" * 200_000, "value": "v" * 3_000_000}, {"value": "v" * 3_000_000}]
        self.run_cli("produce", self.name, "--json", stdin=json.dumps(records).encode())
        script = ('echo "$CATAMARAN_QUEUE $CATAMARAN_TOPIC $CATAMARAN_PARTITION $CATAMARAN_OFFSET",'
                  '"${CATAMARAN_KEY-none}","$(wc -c)","$#$1$2$3"')
        printed = self.queue("receive", "-n", "4", "--exec", "sh", "-c", script, "sh", "[a,b]", "", "-n").stdout
        ends = ["0,k $HOME,7", "1,none,0", "2,none,0", "3,none,3000000"]
        self.assertEqual(printed.decode().splitlines(), [f"{self.name} {self.name} 0 {end},3[a,b]-n" for end in ends])
        # This one doesn't read its input. Descriptor 3 is the folder that it lists.
        self.assertEqual(self.queue("receive", "-n", "1", "--", "ls", "/proc/self/fd").stdout, b"0\n1\n2\n3\n")
        self.await_counts()

    def test_ends_of_commands_and_redrive(self):
        self.create(["exit 0", "exit 3", "exit 65", "kill -TERM $$"], "--attempts", "2")
        self.queue("receive", "-n", "6", "--reject-on", "65", "--exec", "sh")
        self.run_cli("produce", self.name, stdin=b"sleep 600\n")
        # The pipes of the test end only if the shell's child is killed, too.
        self.queue("receive", "-n", "2", "--timeout", "50ms", "--exec", "sh")
        self.assertEqual(self.reasons(4), {"exit 3": "The command exited with code 3.",
                                           "exit 65": "The command exited with code 65.",
                                           "kill -TERM $$": "The command was killed by signal 15.",
                                           "sleep 600": "The command was killed after 50.0 ms."})
        self.await_counts(dead=4)
        self.queue("redrive", code=2)
        self.assertEqual(self.json_of("redrive", "--dry-run")["records"], 4)
        self.assertEqual(self.json_of("redrive", "-t", self.name, "-p", "0", "--offset", "2", "--yes")["records"], 1)
        self.assertEqual(self.queue("receive", "-n", "1").stdout, b"exit 65\n")
        self.assertEqual(self.json_of("redrive", "--yes")["records"], 3)
        self.await_counts(waiting=3)

    def test_discard(self):
        self.create("abcd")
        self.queue("receive", "-n", "3", "--reject-on", "1", "--exec", "false")
        self.await_counts(dead=3, waiting=1)
        self.assertIn(b"queue discard", self.queue("describe").stderr)
        self.queue("discard", code=2)
        self.assertEqual(self.json_of("discard", "--dry-run")["records"], 3)
        self.assertEqual(self.json_of("discard", "-t", self.name, "-p", "0", "--offset", "1", "--yes")["records"], 1)
        self.assertEqual(self.json_of("redrive", "-t", self.name, "-p", "0", "--offset", "1", "--yes")["records"], 0)
        self.assertIn(b"Discarded 2 dead records", self.queue("discard", "--yes").stdout)
        self.broker.kill()
        self.broker.start()
        self.await_counts(waiting=1)
        self.assertEqual(self.queue("receive", "-n", "1").stdout, b"d\n")
        self.assertEqual(set(self.reasons(3)), set("abc"))

    def test_a_command_that_cannot_start_uses_no_attempt(self):
        self.create("ab")
        self.assertIn(b"uses no shell", self.queue("receive", "--exec", "cat -n", code=3).stderr)
        script = self.folder / "script"
        script.write_text("#!/no/such/interpreter\n")
        script.chmod(0o700)
        self.assertIn(b"can't be started", self.queue("receive", "--concurrency", "2", "--", script, code=1).stderr)
        self.assertEqual(self.attempts(2), [b"1", b"1"])

    def test_a_lost_lock_is_a_warning_and_the_command_runs_on(self):
        self.create("a", "--lock", "1s")
        process = self.start("-n", "1", "--exec", "sh", "-c", "sleep 600 & echo $!; wait; echo finished")
        pid = int(process.stdout.readline())
        self.addCleanup(lambda: is_running(pid) and os.kill(pid, signal.SIGKILL))
        self.queue("reset", "--to-latest", "--yes")
        self.assertTrue(select.select([process.stderr], [], [], brokers.WAIT_SECONDS_MAX)[0])
        self.assertRegex(process.stderr.readline(), rb"lock of offset 0 .* is lost.* keeps running")
        os.kill(pid, signal.SIGTERM)
        self.assertEqual((process.stdout.read(), process.wait(brokers.WAIT_SECONDS_MAX)), (b"finished\n", 0))

    def interrupt_two_commands(self):
        """Returns the process, and the pids of the commands' children."""
        self.create("abc")
        process = self.start("--concurrency", "2", "--exec", "sh", "-c", "sleep 600 & echo $!; wait")
        pids = [int(process.stdout.readline()) for _ in range(2)]
        process.send_signal(signal.SIGINT)
        while b"Another Ctrl-C" not in (line := process.stderr.readline()):
            self.assertTrue(line)
        return process, pids

    def test_first_interrupt(self):
        process, pids = self.interrupt_two_commands()
        for pid in pids:
            os.kill(pid, signal.SIGTERM)
        self.assertEqual(process.wait(brokers.WAIT_SECONDS_MAX), 130)
        self.await_counts(waiting=1)
        self.assertEqual(self.attempts(1), [b"1"])

    def test_second_interrupt(self):
        process, pids = self.interrupt_two_commands()
        # Signals in quick succession count as one.
        brokers.wait_for("the end", lambda: process.send_signal(signal.SIGINT) or process.poll() is not None)
        self.assertEqual(process.returncode, 130)
        brokers.wait_for("the end of the commands", lambda: not any(map(is_running, pids)))
        self.await_counts(waiting=3)


if __name__ == "__main__":
    brokers.main()
