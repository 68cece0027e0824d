#!/usr/bin/env python3
"""The connected cars and the examples of transactions, against a real broker, while they or the broker are killed.

  CONNECTED_CARS=PATH transactions_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import unittest
from collections.abc import Iterator

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers

ROOT = pathlib.Path(__file__).resolve().parents[3]
EXAMPLES = ROOT / "client/examples/python"


@contextlib.contextmanager
def running(path: pathlib.Path, *command: brokers.Word) -> Iterator["subprocess.Popen[str]"]:
    """Kills the process at the end of the block. `path` has the modules that it imports."""
    with subprocess.Popen(brokers.tied(command), env={**brokers.environment(), "PYTHONPATH": str(path)}, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
        try:
            yield process
        finally:
            process.kill()


class ExamplesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = self.enterContext(brokers.Cluster(1))

    def await_line(self, process: "subprocess.Popen[str]", part: str) -> None:
        output = ""
        for line in process.stdout or ():
            output += line
            if part in line:
                return
        self.fail(f"the example ended without '{part}':\n{output}")

    def finish(self, process: "subprocess.Popen[str]", code: int = 0) -> str:
        output, _ = process.communicate(timeout=brokers.WAIT_SECONDS_MAX)
        self.assertEqual(process.returncode, code, output)
        return output

    def test_transfers_are_booked_once_while_their_programs_are_killed(self) -> None:
        subprocess.run([ROOT / "tests/tools/fetch.sh", "python"], check=True)

        def transfers(*words: str) -> contextlib.AbstractContextManager["subprocess.Popen[str]"]:
            command = ROOT / "build/tools/venv/bin/python", EXAMPLES / "transfers.py"
            return running(ROOT / "client/python/src", *command, self.cluster.addresses, *words)

        for total in ("100", "200"):
            with transfers("request", total) as process:
                self.await_line(process, "are requested")
            with transfers("book", "--name=one") as process:
                self.await_line(process, "booking")
        with transfers("request", "300") as process:
            self.finish(process)
        with transfers("book", "--name=one") as book, transfers("audit", "--patience=120") as audit:
            self.assertIn("total   60000, and 60000 at the start\nEach of 300 transfers was booked exactly once.",
                          self.finish(audit))
            book.terminate()
            self.finish(book)

        self.cluster.run("produce", "bookings", stdin=self.cluster.records("bookings")[0]["value"] + "\n")
        with transfers("audit", "--patience=120") as audit:
            self.assertIn("0 bookings are missing, and 1 are too many", self.finish(audit, code=1))

    def test_the_next_cold_reader_doesnt_wait_for_the_usual_session_timeout(self) -> None:
        cars = os.environ["CONNECTED_CARS"], "--brokers", self.cluster.addresses, "--readings", "100"
        for topic in ("cars", "cars-archive"):
            self.cluster.run("topic", "create", topic)
        with running(ROOT, *cars, "cold") as killed:
            self.await_line(killed, "reads cars-0")
        with running(ROOT, *cars, "drive") as drive:
            totals = self.finish(drive)
        with running(ROOT, *cars, "cold") as cold:
            self.assertIn(totals, cold.communicate(timeout=35)[0])  # 45 s is usual

    def test_the_state_of_a_car_is_its_last_reading(self) -> None:
        cars = os.environ["CONNECTED_CARS"], "--brokers", self.cluster.addresses, "--readings", "200"
        self.cluster.run("topic", "create", "cars", "--partitions=4", "-c", "cleanup.policy=compact",
                         "-c", "table=read")
        with running(ROOT, *cars, "drive") as drive:
            self.finish(drive)
        *_, last = (json.loads(each["value"]) for each in self.cluster.records("cars") if each["key"] == "car-0007")
        with running(ROOT, *cars, "state", "car-0007") as state:
            self.assertIn("car-0007: {speed_kmh} km/h, engine {engine_celsius} C, tyres {tyre_kpa} kPa".format(**last),
                          self.finish(state))
        with running(ROOT, *cars, "state", "car-9999") as state:
            self.assertIn("has no reading of car-9999", self.finish(state, code=1))

    def test_plain_stubs_store_each_line_once_while_the_broker_is_killed(self) -> None:
        stubs, file, [broker] = self.cluster.directory, self.cluster.directory / "lines", self.cluster.brokers
        protos = [f"catamaran/v1/{one}.proto" for one in ("common", "records", "group_service", "transaction_service")]
        subprocess.run(["protoc", "-I", ROOT / "proto", f"--python_out={stubs}", f"--grpc_out={stubs}",
                        f"--plugin=protoc-gen-grpc={shutil.which('grpc_python_plugin')}", *protos], check=True)
        self.cluster.run("topic", "create", "lines", "--partitions=1")
        lines = [str(number) for number in range(1500)]

        def importer(count: int) -> contextlib.AbstractContextManager["subprocess.Popen[str]"]:
            file.write_text("".join(line + "\n" for line in lines[:count]))
            # Debian's Python has Debian's grpcio.
            return running(stubs, "/usr/bin/python3", EXAMPLES / "transact.py", broker.client, file, "lines")

        with importer(500) as process:
            self.await_line(process, "are stored")
        with importer(1500) as process:
            self.await_line(process, "are stored")
            broker.kill()
            broker.start()
            self.finish(process)
        self.cluster.wait_until_healthy()
        brokers.wait_for("all lines", lambda: len(self.cluster.records("lines")) >= len(lines))
        self.assertEqual([record["value"] for record in self.cluster.records("lines")], lines)


if __name__ == "__main__":
    brokers.main()
