#!/usr/bin/env python3
"""The producer, member and worker on generated stubs (docs/develop/grpc.md), against real brokers.

  stubs_test.py --catamaran PATH --catamarand PATH [unittest arguments]

It tests the programs in Python. With RUST_EXAMPLES=FOLDER, it tests those in Rust, which cargo has built there.
"""

import contextlib
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import threading
import unittest
from collections.abc import Callable

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers
import certificates

ROOT = pathlib.Path(__file__).resolve().parents[3]
RUST_EXAMPLES = os.environ.get("RUST_EXAMPLES")
STUBS = brokers.Workspace()


def setUpModule() -> None:
    unittest.enterModuleContext(STUBS)
    files = ("common", "records", "producer_service", "group_service", "queue_service", "transaction_service")
    subprocess.run(["protoc", "-I", ROOT / "proto", f"--python_out={STUBS.directory}", f"--grpc_out={STUBS.directory}",
                    f"--plugin=protoc-gen-grpc={shutil.which('grpc_python_plugin')}",
                    *(f"catamaran/v1/{name}.proto" for name in files)], check=True)


def numbers(first: int, end: int) -> list[str]:
    return [str(number) for number in range(first, end)]


def text_of(lines: list[str]) -> str:
    return "".join(f"{line}\n" for line in lines)


class Example(brokers.Workspace):
    """One run of a program, which is killed at the end of the block."""

    def __init__(self, name: str, *arguments: str, **variables: str) -> None:
        super().__init__()
        # Debian's Python has Debian's grpcio.
        python = ["/usr/bin/python3", "-B", str(ROOT / f"client/examples/python/{name}.py")]
        command = [*([f"{RUST_EXAMPLES}/{name}"] if RUST_EXAMPLES else python), *arguments]
        environment = {**brokers.environment(), "PYTHONPATH": str(STUBS.directory), **variables}
        with (self.directory / "out").open("w") as out, (self.directory / "err").open("w") as err:
            self.process = self.enter_context(subprocess.Popen(
                brokers.tied(command), env=environment, text=True, stdin=subprocess.PIPE, stdout=out, stderr=err))
        self.callback(self.process.kill)

    def lines(self) -> list[str]:
        return (self.directory / "out").read_text().split("\n")[:-1]  # without one that is being written

    def notes(self) -> str:
        return (self.directory / "err").read_text()

    def write(self, lines: list[str]) -> None:
        print(text_of(lines), end="", file=self.process.stdin, flush=True)

    def wait_for(self, condition: Callable[[], bool]) -> None:
        brokers.wait_for(self.notes, lambda: condition() or self.process.poll() is not None)
        assert condition(), f"it ended with {self.process.returncode}: {self.notes()}"

    def finish(self, lines: list[str], code: int = 0) -> None:
        """Writes the end of its input, and waits for its exit."""
        self.process.communicate(text_of(lines), timeout=brokers.WAIT_SECONDS_MAX)
        assert self.process.returncode == code, f"it ended with {self.process.returncode}: {self.notes()}"

    def stop(self) -> None:
        self.process.terminate()
        self.finish([])


class Link(contextlib.ExitStack):
    """Forwards one connection to a broker, and can lose the broker's answers. `close` breaks it."""

    def __init__(self, broker: brokers.Broker) -> None:
        super().__init__()
        self.loses_answers = False
        listener = self.enter_context(socket.create_server(("127.0.0.1", 0)))
        self.address = f"127.0.0.1:{listener.getsockname()[1]}"
        threading.Thread(target=self._serve, args=(listener, broker), daemon=True).start()

    def _serve(self, listener: socket.socket, broker: brokers.Broker) -> None:
        client, server = self.enter_context(listener.accept()[0]), self.enter_context(broker.connect("client"))
        for each in (client, server):
            self.callback(each.shutdown, socket.SHUT_RDWR)
        threading.Thread(target=self._copy, args=(client, server, lambda: False), daemon=True).start()
        self._copy(server, client, lambda: self.loses_answers)

    @staticmethod
    def _copy(source: socket.socket, target: socket.socket, loses: Callable[[], bool]) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                if not loses():
                    target.sendall(data)


class ExamplesTest(unittest.TestCase):
    cluster: brokers.Cluster

    def example(self, name: str, *arguments: str, **variables: str) -> Example:
        return self.enterContext(Example(name, *arguments, **variables))

    def values(self, topic: str) -> list[str]:
        return [record["value"] for record in self.cluster.records(topic)]

    def members(self, group: str) -> list[str]:
        return [member["member_id"] for member in self.cluster.ask("group", "describe", group)["groups"][0]["members"]]


class OneBroker(ExamplesTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.enterClassContext(brokers.Cluster(1))

    def test_records_whose_answers_were_lost_are_stored_once(self) -> None:
        self.cluster.run("topic", "create", "doubt")
        link = self.enterContext(Link(self.cluster.brokers[0]))
        producer = self.example("produce", f"{link.address},{self.cluster.addresses}", "doubt")
        producer.write(numbers(0, 100))
        producer.wait_for(lambda: len(self.values("doubt")) == 100)
        link.loses_answers = True
        producer.write(numbers(100, 400))
        producer.wait_for(lambda: len(self.values("doubt")) == 400)
        link.close()
        producer.finish(numbers(400, 2550))
        self.assertEqual(producer.lines(), ["Stored 2550 records."])
        self.assertEqual(self.values("doubt"), numbers(0, 2550))

    def test_a_rejected_record_fails_the_producer(self) -> None:
        self.cluster.run("topic", "create", "keyed", "--config", "cleanup.policy=compact")
        producer = self.example("produce", self.cluster.addresses, "keyed")
        producer.finish(["no key"], code=1)
        self.assertIn("INVALID_RECORD", producer.notes())

    def test_long_lines_are_stored(self) -> None:
        self.cluster.run("topic", "create", "long")
        lines = [number.ljust(20_000, "x") for number in numbers(0, 150)] + ["y" * 1_000_000, "last"]
        self.example("produce", self.cluster.addresses, "long").finish(lines)
        self.assertTrue(self.values("long") == lines)

    def test_a_line_far_above_the_limit_fails_the_producer(self) -> None:
        self.cluster.run("topic", "create", "huge")
        producer = self.example("produce", self.cluster.addresses, "huge")
        producer.finish(["x" * (110 << 20)], code=1)
        self.assertIn("larger than max", producer.notes())

    def test_a_line_keeps_all_its_bytes(self) -> None:
        self.cluster.run("topic", "create", "bytes")
        producer = self.example("produce", self.cluster.addresses, "bytes")
        assert producer.process.stdin
        os.write(producer.process.stdin.fileno(), b"\xff\r\n\nlast")
        producer.finish([])
        stored = brokers.run(self.cluster.addresses, "consume", "bytes", "--offset", "start:end").stdout
        self.assertEqual(stored, b"\xff\r\n\nlast\n")

    def test_a_missing_argument_shows_the_usage(self) -> None:
        for name, *more in (["produce"], ["consume", "group"], ["work"], *([] if RUST_EXAMPLES else [["transact"]])):
            program = self.example(name, self.cluster.addresses, *more)
            program.finish([], code=1)
            self.assertIn(f"usage: {name}", program.notes())

    def test_a_member_shows_that_it_reads_nothing_of_a_missing_topic(self) -> None:
        member = self.example("consume", self.cluster.addresses, "waiters", "later")
        member.wait_for(lambda: "reads later []" in member.notes())
        self.cluster.run("topic", "create", "later", "--partitions", "1")
        member.wait_for(lambda: "reads later [0]" in member.notes())

    def test_a_member_reads_a_large_record_joins_again_and_leaves(self) -> None:
        self.cluster.run("topic", "create", "large")
        large = "x" * (5 << 20)  # above gRPC's default limit
        self.cluster.run("produce", "large", "--compression", "zstd", "--value-file", "-", stdin=large)
        member = self.example("consume", self.cluster.addresses, "readers", "large")
        member.wait_for(lambda: member.lines() == [large])
        self.cluster.run("group", "describe", "readers", "--exit-when-read=60s")
        self.cluster.run("group", "reset-offsets", "readers", "--to-earliest", "--fence", "--yes")
        member.wait_for(lambda: member.lines() == [large, large])
        member.stop()
        group = self.cluster.ask("group", "describe", "readers")["groups"][0]
        self.assertEqual((group["members"], group["lag_records"]), ([], 0))

    def test_a_worker_accepts_and_rejects(self) -> None:
        self.cluster.run("topic", "create", "orders")
        self.cluster.run("queue", "create", "mails", "--topic", "orders")
        self.cluster.run("produce", "orders", stdin="bob\nann@example.com\n")
        worker = self.example("work", self.cluster.addresses, "mails")
        worker.wait_for(lambda: worker.lines() == ["Sent a mail to ann@example.com"])
        worker.stop()
        letter = self.cluster.ask("consume", "dlq.mails", "--offset", "start", "--num", "1")
        self.assertEqual(letter["value"], "bob")
        self.assertIn("The address has no @.", [header["value"] for header in letter["headers"]])
        counts = self.cluster.ask("queue", "describe", "mails")
        self.assertEqual((counts["waiting"], counts["locked"], counts["delayed"]), (0, 0, 0))

    def test_an_unknown_queue_ends_the_worker(self) -> None:
        worker = self.example("work", self.cluster.addresses, "nowhere")
        worker.finish([], code=1)
        self.assertIn("nowhere", worker.notes())


class Failover(ExamplesTest):
    def test_all_three_continue_when_their_broker_stops_and_the_next_is_killed(self) -> None:
        self.cluster = self.enterContext(brokers.Cluster(3))
        first, second, _ = self.cluster.brokers
        self.cluster.run("topic", "create", "orders", "--partitions", "3", "--replication-factor", "3")
        self.cluster.run("queue", "create", "mails", "--topic", "orders")
        producer = self.example("produce", self.cluster.addresses, "orders")
        member = self.example("consume", self.cluster.addresses, "billing", "orders")
        worker = self.example("work", self.cluster.addresses, "mails")
        mails = [f"{number}@example.com" for number in range(250)]

        def wait_until_handled(count: int) -> None:
            member.wait_for(lambda: set(member.lines()) == set(mails[:count]))
            worker.wait_for(lambda: {line.split()[-1] for line in worker.lines()} == set(mails[:count]))

        producer.write(mails[:100])
        wait_until_handled(100)
        members = self.members("billing")
        first.stop()
        first.start()
        self.cluster.wait_until_healthy()
        self.cluster.run("produce", "orders", stdin=text_of(mails[100:110]))
        wait_until_handled(110)
        second.kill()
        producer.finish(mails[110:])
        wait_until_handled(250)
        self.assertCountEqual(self.values("orders"), mails)
        self.assertEqual(self.members("billing"), members)


class Security(ExamplesTest):
    def test_it_uses_tls_and_logs_in(self) -> None:
        directory = self.enterContext(brokers.Workspace()).directory
        tls = certificates.Authority(directory).issue("broker", names=certificates.LOCAL_NAMES)
        (directory / "password").write_text("correct horse")
        broker = self.enterContext(brokers.Broker(*tls.flags(), "--tls.client=required", "--security.login=required",
                                                  f"--security.admin_password_file={directory}/password"))
        login = "--tls-ca", tls.ca, "--user", "admin", "--password-file", directory / "password"
        brokers.wait_for("a topic", lambda: brokers.run(broker.client, "topic", "create", "t", *login).returncode == 0)
        for password, code in (("correct horse", 0), ("wrong", 1)):
            self.example("produce", broker.client, "t", CATAMARAN_CLIENT_CA=str(tls.ca), CATAMARAN_USER="admin",
                         CATAMARAN_PASSWORD=password).finish([password], code)
        stored = brokers.run(broker.client, "consume", "t", "--offset", "start:end", *login).stdout
        self.assertEqual(stored, b"correct horse\n")


if __name__ == "__main__":
    brokers.main()
