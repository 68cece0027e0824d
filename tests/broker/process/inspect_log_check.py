#!/usr/bin/env python3
"""`catamarand inspect-log` on a real broker's logs, and on those of each release.

  inspect_log_check.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import pathlib
import shutil
import subprocess
import sys
import tarfile
import unittest
from collections.abc import Iterable

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers

RELEASES = pathlib.Path(__file__).resolve().parents[2] / "releases"
USAGE, DAMAGED = 2, 10  # exit codes
RECORDS = 9  # each is a batch, and three fill a segment


def write(cluster: brokers.Cluster, topic: str, numbers: range) -> None:
    for number in numbers:
        cluster.run("produce", topic, "--compression", "none", "--value", f"{topic} {number}".ljust(20_000, "."))


class InspectLog(unittest.TestCase):
    data: pathlib.Path
    replaced: bytes  # the second segment, as an earlier leader wrote it

    @classmethod
    def setUpClass(cls) -> None:
        cluster = cls.enterClassContext(brokers.Cluster(1))
        (broker,) = cluster.brokers
        for topic in ("cars", "vans"):
            cluster.run("topic", "create", topic, "--partitions", 1, "--config", "segment.bytes=65536")
            write(cluster, topic, range(3))
        broker.stop()
        earlier = shutil.copytree(broker.data, cluster.directory / "earlier")
        cluster.start()
        write(cluster, "cars", range(3, 6))
        cls.replaced = (broker.data / f"cars-0/{3:020}.log").read_bytes()
        broker.stop()
        shutil.rmtree(broker.data)
        earlier.rename(broker.data)
        cluster.start()
        broker.stop()  # for a later leader epoch
        cluster.start()
        write(cluster, "cars", range(3, RECORDS))
        broker.stop()
        cls.data = broker.data

    def setUp(self) -> None:
        self.directory = self.enterContext(brokers.Workspace()).directory
        self.log = self.directory / "copy"
        shutil.copytree(self.data / "cars-0", self.log)

    def segment(self, base: int) -> pathlib.Path:
        return self.log / f"{base:020}.log"

    def remove(self, *patterns: str) -> None:
        for file in [file for pattern in patterns for file in self.log.glob(pattern)]:
            file.unlink()

    def inspect(self, *flags: str, code: int = 0, command: str = "inspect-log") -> subprocess.CompletedProcess[bytes]:
        before = {file: file.read_bytes() for file in self.log.iterdir()}
        done = subprocess.run([brokers.CATAMARAND, *command.split(), self.log, *flags], capture_output=True,
                              check=False)
        self.assertEqual(done.returncode, code, (self.log, done.stdout[:2000], done.stderr))
        self.assertTrue(before == {file: file.read_bytes() for file in self.log.iterdir()})
        return done

    def expect(self, offsets: Iterable[int], warning: str, *flags: str, code: int = DAMAGED) -> None:
        done = self.inspect("--records", "json", *flags, code=code)
        self.assertEqual([each["offset"] for each in brokers.json_lines(done.stdout)], list(offsets))
        self.assertRegex(done.stderr.decode(), warning)

    def test_intact(self) -> None:
        self.assertRegex(self.inspect().stdout.decode(), r"offsets 6 to 8, 0+6.log, .*intact\nThe log is intact")
        self.expect(range(RECORDS), "^$", code=0)
        self.expect(range(2, 5), "^$", "--from", "2", "--to=4", code=0)
        (self.directory / "journal.1.1").touch()
        self.expect(range(RECORDS), "journal", code=0)

    def test_wrong_command_lines(self) -> None:
        for flags in ("--records", "--from 1", "--records json --from 2 --to 1", "--topic-id x", "--what", "second"):
            self.inspect(*flags.split(), code=USAGE)
        self.remove("*")
        self.inspect(code=USAGE)

    def test_continues_behind_damage(self) -> None:
        self.segment(3).write_bytes(self.segment(3).read_bytes().replace(b"cars 4", b"Cars 4"))
        self.expect([0, 1, 2, 3, 5, 6, 7, 8], r"offsets 4 to 4, 0+3.log, bytes 20\d+ to 40\d+: damaged")

    def test_missing_segments(self) -> None:
        for base in (0, 3, 6):
            away = self.segment(base).rename(self.directory / "away")
            self.expect([*range(base), *range(base + 3, RECORDS)], f"offsets {base} to {base + 2}.*: missing")
            away.rename(self.segment(base))

    def test_replaced_batches(self) -> None:
        self.segment(3).write_bytes(self.replaced)
        self.expect([0, 1, 2, 6, 7, 8], "offsets 3 to 5.*refuted")
        self.expect(range(RECORDS), "refuted", "--all")

    def test_lost_salt(self) -> None:
        for files in ("history", "checkpoint*"):
            self.remove(files)
            self.expect(range(RECORDS), "history: is missing")
        self.remove("*[36].log")
        self.segment(0).write_bytes(self.segment(0).read_bytes()[:30_000])
        self.expect([], "damaged")  # one batch proves no salt
        shutil.copy(self.data / ".salt", self.directory)
        self.expect([0], "at offset 1")

    def test_segment_of_another_topic(self) -> None:
        topic_id = self.inspect().stdout.decode().split()[2].rstrip(",")
        self.remove("checkpoint*")
        for name in ("topic-id", "history"):
            shutil.copy(self.data / "vans-0" / name, self.log)
        self.expect([], "another partition's")
        self.expect(range(RECORDS), "belongs to topic id", "--topic-id", topic_id)

    def test_id_of_another_topic(self) -> None:
        shutil.copy(self.data / "vans-0/topic-id", self.log)
        self.expect(range(RECORDS), "topic-id: belongs to topic id")

    def test_history_of_another_topic(self) -> None:
        shutil.copy(self.data / "vans-0/history", self.log)
        self.expect(range(RECORDS), "history: belongs to topic id")

    def test_plain_files_of_a_former_topic(self) -> None:
        former = self.unpack(RELEASES / "0.4.0-crashed.tar.xz") / "trimmed-0"
        for name in ("log-start", "checkpoint"):
            shutil.copy(former / name, self.log)
            self.expect(range(RECORDS), f"{name}: is damaged, or another partition's")

    def test_plain_batches_in_a_rival(self) -> None:
        plain = self.inspect("--records", "batches").stdout
        self.remove("0*")
        self.segment(0).write_bytes(plain)
        self.expect([], "damaged")
        (self.log / "rival").touch()
        self.expect(range(RECORDS), "unproven", code=0)
        self.assertIn(b"inspect-log", self.inspect(command="aside read", code=USAGE).stderr)

    def unpack(self, archive: pathlib.Path) -> pathlib.Path:
        with tarfile.open(archive) as files:
            files.extractall(self.directory / archive.name)
        return self.directory / archive.name / "broker-1"

    def test_each_release(self) -> None:
        for archive in RELEASES.glob("*-crashed.tar.xz"):
            data = self.unpack(archive)
            for topic, start, code in (("checked", 0, 0), ("unbound", 0, 0), ("trimmed", 5, 0), ("torn", 0, DAMAGED)):
                self.log = data / f"{topic}-0"
                is_unproven = topic == "unbound" and not (self.log / "history").exists()  # a sealed batch proves itself
                self.expect(range(start, 12), "unproven" if is_unproven else "^", code=code)

    def test_aside_read_prints_no_deleted_records_of_an_old_log(self) -> None:
        plain, sealed = (shutil.copytree(self.unpack(RELEASES / f"{version}-crashed.tar.xz") / "trimmed-0",
                                         self.directory / version) for version in ("0.4.0", "0.5.0"))
        # It now counts as unconverted, and only a sealed file has its log start offset.
        (sealed / "history").unlink()
        (sealed / f"{3:020}.bind").touch()
        for log in (plain, sealed):
            self.log = log
            for given, first in (([], 5), (["4"], 5), (["7"], 7)):
                printed = brokers.json_lines(self.inspect(*given, command="aside read").stdout)
                self.assertEqual([each["offset"] for each in printed], list(range(first, 12)), (log, given))

    def test_transactions(self) -> None:
        def values(code: int) -> list[str]:
            done = self.inspect("--records=json", code=code)
            self.assertIn(b"might have been aborted", done.stderr)
            return [each["value"] for each in brokers.json_lines(done.stdout)]

        self.log = self.unpack(RELEASES / "0.4.0-crashed.tar.xz") / "ledger-0"
        self.assertEqual(values(0), ["committed", "committed again", "open"])
        lines = brokers.json_lines(self.inspect("--records=json", "--all").stdout)
        self.assertEqual([each.get("transaction") for each in lines],
                         [None, "marker", "aborted", "marker", None, "marker", "undecided"])
        # Without its own marker, the first transaction must not take the second one's.
        marker = self.inspect("--records=batches", "--all", "--from=1", "--to=1").stdout
        self.segment(0).write_bytes(self.segment(0).read_bytes().replace(marker, bytes(len(marker))))
        self.assertEqual(values(DAMAGED), ["committed", "committed again", "open"])


if __name__ == "__main__":
    brokers.main()
