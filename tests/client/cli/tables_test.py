#!/usr/bin/env python3
"""The `table` commands against real brokers.

  tables_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import base64
import contextlib
import json
import os
import pathlib
import pty
import re
import select
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
from collections.abc import Callable, Iterator
from typing import Any

sys.path += [str(pathlib.Path(__file__).resolve().parents[2] / name) for name in ("harness", "conformance")]
import brokers
import namespaces
from open_transaction import open_transaction

USAGE, NOT_FOUND, CONFLICT, UNKNOWN, NO_KEY, LOST = 2, 3, 4, 7, 9, 11  # exit codes
# Prints the token, its pid and that of a grandchild, which `timeout` puts into a process group of its own. Both survive
# SIGTERM, and don't end by themselves.
STUBBORN = ("sh", "-c", 'trap "" TERM; timeout 1h env --ignore-signal=TERM tail -f /dev/null & trap "echo TERM" TERM; '
            "echo $CATAMARAN_TOKEN $$ $!; until wait; do :; done")
PATIENT = ("sh", "-c", "echo $CATAMARAN_TOKEN; cat")  # ends with its input


def state_of(pid: int) -> str:
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(") ", 1)[1][0]
    except OSError:
        return "X"


def is_running(pid: int) -> bool:
    return state_of(pid) not in "ZX"


class Background(contextlib.ExitStack):
    """A command line that runs beside the test."""

    def __init__(self, addresses: str, *words: str) -> None:
        super().__init__()
        directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self._out, self._error = directory / "out", directory / "error"
        with self._out.open("wb") as out, self._error.open("wb") as error:
            self.process = self.enter_context(subprocess.Popen(
                brokers.tied([brokers.CATAMARAN, *words]), stdin=subprocess.PIPE, stdout=out, stderr=error,
                env=brokers.environment(addresses)))
        self.callback(self.process.kill)

    def lines(self) -> list[str]:
        return self._out.read_text().split("\n")[:-1]

    def said(self) -> str:
        return self._error.read_text()

    def wait_for(self, condition: Callable[[], object]) -> None:
        def holds() -> bool:
            has_ended = self.process.poll() is not None
            result = bool(condition())
            assert result or not has_ended, f"it has ended: {self.lines()} {self.said()}"
            return result

        brokers.wait_for(lambda: f"more than {self.lines()} {self.said()}", holds)

    def numbers(self) -> list[int]:
        """Those of its first line."""
        self.wait_for(self.lines)
        return [int(word) for word in self.lines()[0].split()]

    def await_keys(self, **keys: str) -> None:
        """Until the events of a watch add up to these."""
        def replayed() -> dict[str, str]:
            state = {}
            for kind, key, *value in (line.split("\t") for line in self.lines()):
                if kind == "put":
                    state[key] = value[0]
                else:
                    del state[key]
            return state

        self.wait_for(lambda: replayed() == keys)

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED)
        yield
        self.process.send_signal(signal.SIGCONT)

    def end(self) -> int:
        self.process.communicate(timeout=brokers.WAIT_SECONDS_MAX)
        brokers.check_log("catamaran", self.said())
        return self.process.returncode


class Proxy(contextlib.ExitStack):
    """Forwards to a broker. From the first request with `marker` on, its connection gets no answer until cut()."""

    def __init__(self, broker: brokers.Broker, marker: str) -> None:
        super().__init__()
        self._broker, self._marker = broker, marker.encode()
        self._listener = self.enter_context(socket.create_server(("127.0.0.1", 0)))
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        self.has_seen = threading.Event()
        self._open = threading.Event()
        self.callback(self._listener.shutdown, socket.SHUT_RDWR)
        self.callback(self.cut)
        threading.Thread(target=self._accept, daemon=True).start()

    def cut(self) -> None:
        """Ends that connection. Until then, no other is served."""
        self._open.set()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=[self._listener.accept()[0]], daemon=True).start()

    def _serve(self, client: socket.socket) -> None:
        if self.has_seen.is_set():
            self._open.wait()
        with contextlib.suppress(OSError), client, self._broker.connect("client") as server:
            while data := (source := select.select([client, server], [], [])[0][0]).recv(1 << 16):
                (server if source is client else client).sendall(data)
                if self._marker in data and not self.has_seen.is_set():
                    self.has_seen.set()
                    self._open.wait()
                    return


class TableCase(unittest.TestCase):
    """Each test can have a table that is called self.name."""

    broker: brokers.Broker

    @classmethod
    def setUpClass(cls) -> None:
        cls.broker = cls.enterClassContext(brokers.Broker(kafka=True))

    def setUp(self) -> None:
        self.name = self._testMethodName.replace("_", "-")

    def cli(self, *words: str, code: int = 0, stdin: bytes = b"") -> subprocess.CompletedProcess[bytes]:
        done = brokers.run(self.broker.client, *words, stdin=stdin)
        self.assertEqual(done.returncode, code, f"{words}: {done.stdout!r} {done.stderr!r}")
        return done

    def table(self, command: str, *words: str, code: int = 0, stdin: bytes = b"") -> str:
        """Standard output, and then standard error."""
        done = self.cli("table", command, self.name, *words, code=code, stdin=stdin)
        return (done.stdout + done.stderr).decode()

    def create(self, *settings: str, partitions: int = 1) -> None:
        self.table("create", "-p", str(partitions), *(f"--config={each}" for each in settings))

    def entry(self, key: str) -> Any:
        """None if the key doesn't exist."""
        done = brokers.run(self.broker.client, "table", "get", self.name, key, "-o", "json")
        self.assertIn(done.returncode, (0, NO_KEY), done.stderr)
        return json.loads(done.stdout or "null")

    def produce(self, key: str, *words: str) -> None:
        self.cli("produce", self.name, "--key", key, *words)

    def start(self, command: str, *words: str, address: str = "") -> Background:
        return self.enterContext(Background(address or self.broker.client, "table", command, self.name, *words))


class Keys(TableCase):
    def test_create(self) -> None:
        self.assertIn(f"Created table {self.name}: 1 partition,", self.table("create"))
        self.table("create", code=CONFLICT)
        self.assertIn("already exists", self.table("create", "--if-not-exists"))
        self.table("create", "--if-not-exists", "-c", "table=read", code=CONFLICT)
        self.table("create", "-c", "table=off", code=USAGE)
        self.table("put", "k", "v")

    def test_conditions(self) -> None:
        self.create()
        self.assertEqual(self.table("put", "k", "80", "--if-absent"), "Stored as version 0.\n")
        for condition in (["--if-absent"], ["--if-version", "7"], ["--if-token", "7"]):
            said = self.table("put", "k", "90", *condition, code=CONFLICT)
            self.assertRegex(said, "Nothing was stored.*\n.*table get")
        self.table("put", "k", "90", "--if-absent", "--if-version", "0", code=USAGE)
        self.table("put", "k", "90", "--ttl", "11m", code=USAGE)
        self.assertEqual(self.table("get", "k"), "80\n")
        self.assertEqual(self.table("put", "k", "", "--if-token", "0", "--ttl", "10m"),
                         "Stored as version 1. The lease has token 0.\n")
        self.assertLessEqual({"value": "", "version": 1, "token": 0, "ttl_ms": 600_000, "partition": 0}.items(),
                             self.entry("k").items())
        self.assertRegex(self.table("get", "k", "--stale", "-o", "wide"), r"Version: +1\nToken: +0\n")
        self.table("delete", "k", "--if-version", "0", code=CONFLICT)
        self.assertEqual(self.table("delete", "k", "--if-version", "1"), "Deleted as version 2.\n")
        self.assertIn("doesn't exist", self.table("get", "k", code=NO_KEY))
        self.assertIn("has no version", self.table("put", "k", "1", "--if-version", "1", code=CONFLICT))
        self.assertIn("lease has ended", self.table("delete", "k", "--if-token", "0", code=CONFLICT))
        self.cli("table", "get", "no-such-table", "k", code=NOT_FOUND)

    def test_bytes(self) -> None:
        self.create()
        key, value = base64.b64encode(b"\0\xff").decode(), b"\x1b[2J\xfe\n"
        self.table("put", key, "--base64-key", stdin=value)
        self.assertEqual(self.cli("table", "get", self.name, key, "--base64-key", "--exact").stdout, value)
        (entry,) = json.loads(self.table("list", "-o", "json"))["entries"]
        self.assertEqual((entry["key_base64"], base64.b64decode(entry["value_base64"])), (key, value))
        for words in (["list"], ["list", "-o", "wide"], ["get", key, "--base64-key", "-o", "wide"]):
            self.assertIn(r"\x1b[2J\xfe\n", self.table(*words))

    def test_a_list_has_all_pages(self) -> None:
        self.create("table=read", partitions=2)
        keys = [f"k{number}" for number in range(12_000)]
        lines = "".join(json.dumps({"key": key, "value": "v"}) + "\n" for key in keys)
        self.cli("produce", self.name, "--json", stdin=lines.encode())
        self.assertEqual(sorted(self.table("list", "-o", "name").split()), sorted(keys))
        self.assertRegex(self.table("list", "--prefix", "k11999", "--keys-only"), r"^KEY +VERSION\nk11999 +\d+\n$")

    def test_misplaced_keys(self) -> None:
        self.create("table=read", partitions=2)
        self.produce("k", "--value", "home")
        self.produce("k", "--value", "away", "--partition", (away := str(1 - self.entry("k")["partition"])))
        self.assertIn("--partition", self.table("get", "k", code=CONFLICT))
        self.assertRegex(self.table("get", "k", "--partition", away), "^away\nwarning: .* murmur2")
        self.assertIn("warning: ", self.table("list"))

    def test_an_open_transaction_is_named(self) -> None:
        self.cli("topic", "create", self.name, "-p", "1")  # the transaction's record has no key
        self.produce("k", "--value", "v")
        open_transaction(self.broker, "payments-1", self.name, "x")
        self.cli("topic", "alter", self.name, "--set", "cleanup.policy=compact", "--set", "table=read", "--yes")
        self.produce("k", "--value", "behind")
        held = "v\nwarning: The open transaction payments-1 holds"
        self.assertIn(held, self.table("get", "k", "--stale"))
        patient = self.start("get", "k", "--timeout", "60s")
        for words in (("get", "k"), ("list",)):
            self.assertIn(held, self.table(*words, "--timeout", "3s", code=8))
        self.cli("transaction", "abort", "payments-1", "--yes")
        self.assertEqual((patient.end(), patient.lines(), patient.said()), (0, ["behind"], ""))

    def test_a_lost_answer_stores_once(self) -> None:
        self.create()
        proxy = self.enterContext(Proxy(self.broker, "the-key"))
        put = self.start("put", "the-key", "v", "--if-absent", address=proxy.address)
        brokers.wait_for("the put", lambda: self.entry("the-key"))
        proxy.cut()
        self.assertEqual((put.end(), put.lines()), (0, ["Stored as version 0."]))

    def test_a_rejection_after_a_lost_answer_denies_nothing(self) -> None:
        self.create()
        proxy = self.enterContext(Proxy(self.broker, "the-key"))
        put = self.start("put", "the-key", "v", "--if-version", "7", address=proxy.address)
        put.wait_for(proxy.has_seen.is_set)
        proxy.cut()
        self.assertEqual(put.end(), UNKNOWN)
        self.assertIn("might have been stored", put.said())
        self.assertNotIn("Nothing was", put.said())


class Watches(TableCase):
    def test_changes_and_a_recreation(self) -> None:
        self.create()
        self.table("put", "a", "1")
        self.table("put", "other", "1")
        watches = [self.start("list", "--prefix", "a", "--watch"), self.start("get", "a", "--watch")]
        as_json = self.start("list", "--prefix", "a", "--watch", "-o", "json")
        as_json.wait_for(as_json.lines)
        for words, keys in ((["put", "a", "2", "--if-token", "0", "--ttl", "10m"], {"a": "2"}), (["delete", "a"], {}),
                            (["put", "a", "3"], {"a": "3"})):
            self.table(*words)
            for watch in watches:
                watch.await_keys(**keys)
        as_json.wait_for(lambda: len(as_json.lines()) == 4)
        self.assertEqual([(each["event"], each["version"], each["token"], each["ttl_ms"])
                          for each in map(json.loads, as_json.lines())],
                         [("put", 0, 0, 0), ("put", 2, 0, 600_000), ("delete", 3, None, 0), ("put", 4, 4, 0)])
        self.cli("topic", "delete", self.name, "--yes")
        self.create(partitions=2)
        self.table("put", "a", "4")
        for watch in watches:
            watch.await_keys(a="4")
            self.assertIn("was recreated", watch.said())

    def test_new_partitions_and_a_new_log_start(self) -> None:
        self.create("table=read", "cleanup.policy=compact,delete")
        self.produce("old", "--value", "1")
        watch = self.start("list", "--watch")
        watch.await_keys(old="1")
        # A table refuses partitions, and the watch must not see that this one is none for a moment.
        watch.process.send_signal(signal.SIGSTOP)
        self.cli("topic", "alter", self.name, "--set", "table=off", "--yes")
        self.cli("topic", "add-partitions", self.name, "--partitions", "2", "--yes")
        self.cli("topic", "alter", self.name, "--set", "table=read", "--yes")
        watch.process.send_signal(signal.SIGCONT)
        self.produce("new", "--value", "2", "--partition", "1")
        watch.await_keys(old="1", new="2")
        self.cli("topic", "delete-records", self.name, "--partition", "0", "--before", "1", "--yes")
        watch.await_keys(new="2")

    def test_a_removed_tombstone(self) -> None:
        self.cli("broker", "confirm-clock", "1", "--yes")
        self.create("table=read", "cleanup.policy=compact", "delete.retention.ms=0", "segment.ms=1",
                    "min.cleanable.dirty.ratio=0")
        self.produce("gone", "--value", "1")
        watch = self.start("list", "--watch")
        watch.await_keys(gone="1")

        def is_compacted() -> bool:
            self.produce("kept", "--value", "2")
            return b"gone" not in self.cli("consume", self.name, "--offset=:end", "--allow-partial", "-ojson").stdout

        with watch.paused():
            self.produce("kept", "--value", "2")  # ends the call that waits
            self.produce("gone", "--tombstone")
            brokers.wait_for("compaction", is_compacted)
        watch.await_keys(kept="2")
        self.assertIn("listed again", watch.said())


class Locks(TableCase):
    def assert_ends(self, pids: list[int]) -> None:
        brokers.wait_for(f"the end of {pids}", lambda: not any(map(is_running, pids)))

    def test_holders_take_turns(self) -> None:
        self.create()
        first = self.start("lock", "k", "--ttl", "10m", "--exec", *PATIENT)
        self.assertEqual(first.numbers(), [0])
        refusal = self.table("lock", "k", "--wait", "0s", "--", "true", code=CONFLICT)
        self.assertIn(f"process {first.process.pid} on", refusal)
        # The token isn't taken for a login.
        script = '"$0" table put "$CATAMARAN_TABLE" "by-$CATAMARAN_KEY" "$CATAMARAN_TOKEN"; exit 42'
        second = self.start("lock", "k", "--exec", "sh", "-c", script, brokers.CATAMARAN)
        second.wait_for(lambda: "Waiting" in second.said())
        self.assertIsNone(self.entry("by-k"))
        self.assertEqual((first.end(), second.end()), (0, 42))
        self.assertEqual((self.entry("by-k")["value"], self.entry("k")), ("2", None))

    def test_refusals(self) -> None:
        self.create("table=read")
        self.assertIn("table=write", self.table("lock", "k", "--exec", "true", code=CONFLICT))
        self.assertIn("lock wasn't taken", self.table("lock", "k", "--exec", "no-such-program", code=NOT_FOUND))
        self.table("lock", "k", code=USAGE)

    def test_signals_are_passed_on_and_nothing_outlives_the_lock(self) -> None:
        self.create()
        lock = self.start("lock", "k", "--ttl", "10m", "--grace", "100ms", "--exec", *STUBBORN)
        _, shell, grandchild = lock.numbers()
        lock.process.terminate()
        lock.wait_for(lambda: "TERM" in lock.lines())
        self.assertIsNotNone(self.entry("k"))
        os.kill(shell, signal.SIGKILL)
        self.assertEqual(lock.end(), 128 + signal.SIGKILL)
        self.assertRegex(lock.said(), "got SIG(TERM|KILL): .*timeout")
        self.assert_ends([grandchild])
        self.assertIsNone(self.entry("k"))

    def test_the_lock_waits_for_what_the_command_leaves_but_not_for_a_daemon(self) -> None:
        self.create()
        script = "exec 3<&0; (cat <&3; echo rest) & setsid tail -f /dev/null & echo $$ $!; exit 42"
        lock = self.start("lock", "k", "--ttl", "10m", "--grace", "10m", "--exec", "sh", "-c", script)
        shell, daemon = lock.numbers()
        self.addCleanup(os.kill, daemon, signal.SIGKILL)
        self.assert_ends([shell])
        self.assertIsNotNone(self.entry("k"))
        self.assertEqual((lock.end(), lock.lines()[1:], lock.said()), (42, ["rest"], ""))
        self.assertEqual((is_running(daemon), self.entry("k")), (True, None))

    def test_the_command_has_the_terminal_and_the_descriptors_of_its_caller(self) -> None:
        self.create()
        terminal, its_end = pty.openpty()
        for descriptor in (terminal, its_end):
            self.addCleanup(os.close, descriptor)
        shell = self.enterContext(subprocess.Popen(
            brokers.tied(["setsid", "--ctty", "bash", "--norc", "+o", "history", "-i"]), stdin=its_end, stdout=its_end,
            stderr=its_end, env=brokers.environment(self.broker.client)))
        self.addCleanup(shell.kill)
        shown = bytearray()

        def answer(typed: str, expected: str) -> re.Match[str]:
            def find() -> re.Match[str] | None:
                while select.select([terminal], [], [], 0)[0]:
                    shown.extend(os.read(terminal, 4096))
                return re.search(expected, shown.decode())

            shown.clear()
            os.write(terminal, typed.encode())
            return brokers.wait_for(lambda: f"{expected} in {shown.decode()}", find)

        script = 'read word </dev/tty; echo "$word" "$(cat "$0")" $$; exec cat'
        command = f"{brokers.CATAMARAN} table lock {self.name} k --ttl 10m --exec sh -c '{script}' <(echo piped)"
        pid = int(answer(f"{command}\ntyped\n", r"typed piped (\d+)\s")[1])
        answer("\x1a", "Stopped")
        brokers.wait_for("its stop", lambda: state_of(pid) == "T")
        os.write(terminal, b"fg\n")
        brokers.wait_for("its continuation", lambda: state_of(pid) != "T")
        os.write(terminal, b"\x03")
        self.assert_ends([pid])
        answer("echo code $?\n", "code 130")
        self.assertIsNone(self.entry("k"))
        # `timeout` leaves the group that the terminal signals.
        command = command.split("--exec")[0] + "--exec timeout 1h sh -c 'echo pid $$; exec tail -f /dev/null'"
        pid = int(answer(f"for round in 1 2; do {command}; done\n", r"pid (\d+)\s")[1])
        os.write(terminal, b"\x03")
        self.assert_ends([pid])
        answer("echo round $round\n", "round 1")

    def test_the_command_dies_with_its_guard(self) -> None:
        self.create()
        lock = self.start("lock", "k", "--ttl", "10m", "--exec", "sh", "-c", "tail -f /dev/null & echo $PPID $!; wait")
        guard, child = lock.numbers()
        os.kill(guard, signal.SIGKILL)
        self.assertEqual(lock.end(), 128 + signal.SIGKILL)
        self.assert_ends([child])

    def test_the_command_dies_with_its_holder(self) -> None:
        self.create()
        lock = self.start("lock", "k", "--ttl", "10m", "--exec", *STUBBORN)
        _, *pids = lock.numbers()
        lock.process.kill()
        self.assert_ends(pids)

    def test_the_command_of_a_paused_holder_dies(self) -> None:
        self.create()
        lock = self.start("lock", "k", "--ttl", "5s", "--exec", *STUBBORN)
        _, *pids = lock.numbers()
        with lock.paused():
            self.assert_ends(pids)
        self.assertEqual(lock.end(), LOST)

    def test_a_broker_that_hangs_delays_no_signal(self) -> None:
        self.create()
        lock = self.start("lock", "k", "--ttl", "5s", "--exec", *STUBBORN)
        _, *pids = lock.numbers()
        self.broker.process.send_signal(signal.SIGSTOP)
        try:
            self.assert_ends(pids)
        finally:
            self.broker.process.send_signal(signal.SIGCONT)
        self.assertEqual(lock.end(), LOST)
        self.assertIn("wasn't renewed in time", lock.said())

    def test_renewals_keep_the_lock_until_the_key_is_replaced(self) -> None:
        self.create()
        lock = self.start("lock", "k", "--ttl", "12s", "--exec", *PATIENT)
        (token,) = lock.numbers()
        watch = self.start("get", "k", "--watch", "-o", "json")
        watch.wait_for(lambda: any(json.loads(line)["version"] > token for line in watch.lines()))
        self.assertEqual((self.entry("k")["token"], lock.process.poll()), (token, None))
        self.table("put", "k", "mine")
        self.assertEqual((lock.process.wait(brokers.WAIT_SECONDS_MAX), self.entry("k")["value"]), (LOST, "mine"))

    def test_a_release_leaves_a_replaced_key(self) -> None:
        self.create()
        lock = self.start("lock", "k", "--ttl", "10m", "--exec", *PATIENT)
        lock.numbers()
        self.table("put", "k", "mine")
        self.assertEqual((lock.end(), self.entry("k")["value"]), (LOST, "mine"))

    def test_a_lost_grant_is_recognized(self) -> None:
        self.create()
        proxy = self.enterContext(Proxy(self.broker, "the-key"))
        lock = self.start("lock", "the-key", "--ttl", "10m", "--exec", *PATIENT, address=proxy.address)
        brokers.wait_for("the put", lambda: self.entry("the-key"))
        proxy.cut()
        self.assertEqual((lock.numbers(), self.entry("the-key")["version"], lock.end()), ([0], 0, 0))

    def test_a_late_grant_is_not_used(self) -> None:
        # etcd's issue 11456
        self.create()
        self.assertIsNone(self.entry("the-key"))  # so the table is loaded
        proxy = self.enterContext(Proxy(self.broker, "the-key"))
        lock = self.start("lock", "the-key", "--ttl", "12s", "--exec", *PATIENT, address=proxy.address)
        brokers.wait_for("the grant and its expiry", lambda: len(
            self.cli("consume", self.name, "--offset", "start:end", "-o", "json").stdout.splitlines()) == 2)
        self.table("put", "the-key", "mine")
        proxy.cut()
        lock.wait_for(lambda: 'held by "mine"' in lock.said())
        self.assertEqual(lock.lines(), [])


class Clusters(unittest.TestCase):
    def test_a_lock_a_watch_and_a_put_outlast_the_leader(self) -> None:
        cluster = self.enterContext(brokers.Cluster(3))
        cluster.run("table", "create", "t", "-r", "3")
        lock = self.enterContext(Background(cluster.addresses, "table", "lock", "t", "x", "--ttl=5m", "--", *PATIENT))
        watch = self.enterContext(Background(cluster.addresses, "table", "list", "t", "--prefix", "k", "--watch"))
        cluster.run("table", "put", "t", "k", "1")
        watch.await_keys(k="1")
        lock.numbers()
        leader = cluster.ask("topic", "describe", "t")["topics"][0]["partitions"][0]["leader"]
        cluster.brokers[leader - 1].kill()
        cluster.run("table", "put", "t", "k", "2")
        watch.await_keys(k="2")
        self.assertEqual(lock.end(), 0)
        self.assertEqual(cluster.run("table", "list", "t", "-o", "name"), "k\n")

    def test_each_broker_reports_the_findings_of_a_table(self) -> None:
        cluster = self.enterContext(brokers.Cluster(3))
        cluster.create_table("t", "-c", "table=read", "-c", "table.bytes=1024")
        cluster.run("produce", "t", "--key", "k", "--value", "v" * 2000)
        brokers.wait_for("the findings", lambda: all(
            b"table_full" in brokers.run(broker.client, "cluster", "health", "-o", "json").stdout
            for broker in cluster.brokers))

    def test_a_stale_list_needs_no_quorum(self) -> None:
        cluster = self.enterContext(brokers.Cluster(3))
        cluster.create_table("t", "-r", "1")
        cluster.run("table", "put", "t", "k", "1")
        leader = cluster.ask("topic", "describe", "t")["topics"][0]["partitions"][0]["leader"]
        for broker in cluster.brokers:
            if broker.node != leader:
                broker.kill()
        self.assertNotEqual(brokers.run(cluster.addresses, "table", "list", "t", "--timeout=1s").returncode, 0)
        self.assertEqual(cluster.run("table", "list", "t", "--stale", "-o", "name"), "k\n")


if __name__ == "__main__":
    namespaces.isolate()  # no command of a lock outlives the test
    brokers.main()
