#!/usr/bin/env python3
"""`catamarand recover-quorum` on directories with RocksDB stores.

  recover_quorum_check.py PATH_OF_CATAMARAND PATH_OF_MAKE_STORES
"""

import fcntl
import hashlib
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

CATAMARAND = None
MAKE_STORES = None
SECONDS_MAX = 60
FIRST_RECORD_AT = 60  # in RocksDB's write-ahead log: inside the record that made the store


def run(*arguments, cwd=None):
    return subprocess.run([CATAMARAND, "recover-quorum", *map(str, arguments)], capture_output=True, text=True,
                          timeout=SECONDS_MAX, check=False, cwd=cwd)


class RecoverQuorumTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="recover-quorum-check."))

    def tearDown(self):
        shutil.rmtree(self.root)

    def make(self, voters, learners, *stores):
        subprocess.run([MAKE_STORES, self.root, str(voters), str(learners), *stores], check=True,
                       timeout=SECONDS_MAX)

    def data(self, node):
        return self.root / f"n{node}"

    def report(self, node):
        """The report of a node, in a file as an operator would carry it."""
        done = run("report", "--data", self.data(node))
        self.assertEqual(done.returncode, 0, done.stderr)
        file = self.root / f"report-{node}"
        file.write_text(done.stdout)
        return file

    def content(self, node):
        """Everything in the directory but RocksDB's lock, which is only taken."""
        digest = hashlib.sha256()
        for file in sorted(self.data(node).rglob("*")):
            if file.is_file() and file.name != "LOCK":
                digest.update(str(file).encode() + file.read_bytes())
        return digest.hexdigest()

    def refused(self, code, text, *arguments):
        done = run(*arguments)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertRegex(done.stderr, text)
        self.assertTrue(done.stderr.startswith("catamarand: "), done.stderr)
        self.assertEqual(done.stdout, "")

    def plan(self, node, *files):
        done = run("plan", "--data", self.data(node), *(["--survivor", *files] if files else []))
        self.assertEqual(done.returncode, 0, done.stderr)
        return re.search(r"^Plan: ([0-9a-f]{8})$", done.stdout, re.MULTILINE)[1], done.stdout

    def test_two_of_five(self):
        self.make(5, 2, "1:3:40", "2:3:52", "6:3:50")
        others = [self.report(1), self.report(6)]
        before = [self.content(node) for node in (1, 2, 6)]
        plan, text = self.plan(2, *others)
        self.assertIn("Missing voters: 3 at host3:7402, 4 at host4:7402, 5 at host5:7402.", text)
        self.assertIn("Learners without a report: 7 at host7:7402.", text)
        self.assertIn("All changes that were committed after index 52 of term 3.", text)
        self.assertIn("Learners that keep their directories: 6.", text)
        self.assertIn("nodes aside: 1, 7\n", text)
        self.assertIn(f"--accept-data-loss {plan}", text)
        self.refused(4, "is more complete. Pick node 2", "plan", "--data", self.data(1), "--survivor",
                     self.report(2))
        self.refused(4, "at least one voter survived", "plan", "--data", self.data(6), "--survivor", self.report(2))
        self.assertEqual([self.content(node) for node in (1, 2, 6)], before, "looking changes nothing")

        files = [argument for file in others for argument in ("--survivor", file)]
        self.refused(2, "--accept-data-loss", "apply", "--data", self.data(2), *files)
        self.refused(4, f"reports is {plan}", "apply", "--data", self.data(2), *files, "--accept-data-loss",
                     "00000000")
        self.refused(4, "Nothing was changed", "apply", "--data", self.data(2), "--accept-data-loss", plan)
        self.assertEqual(self.content(2), before[1], "nor does a refusal")

        done = run("apply", "--data", self.data(2), *files, f"--accept-data-loss={plan}")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("Node 2 is now the only voter of the quorum.", done.stdout)
        self.assertIn("with their current directories: 6\n", done.stdout)
        after = self.content(2)
        report = self.report(2).read_text()
        self.assertRegex(report, r"log_last=\d+/53\n")
        self.assertEqual(re.findall(r"^(voter|learner)=(\d+)/", report, re.MULTILINE),
                         [("voter", "2"), ("learner", "6")])
        self.assertEqual(re.findall(r"^seen=(\d+)/\S+ 18446744073709551615$", report, re.MULTILINE),
                         ["1", "3", "4", "5", "7"])

        again = run("apply", "--data", self.data(2), *files, "--accept-data-loss", plan)
        self.assertEqual(again.returncode, 0, again.stderr)
        self.assertIn("Nothing was changed", again.stdout)
        self.assertEqual(self.content(2), after)
        self.refused(4, "Start node 2", "plan", "--data", self.data(2))
        self.refused(4, "excluded node 1", "plan", "--data", self.data(1), "--survivor", self.report(2))

    def test_the_page_shows_what_is_printed(self):
        """docs/troubleshoot/quorum-recovery.md, whose example is this group."""
        page = pathlib.Path("docs/troubleshoot/quorum-recovery.md").read_text()
        self.make(5, 2, "1:3:40", "2:3:52", "6:3:50")
        self.report(1), self.report(6)
        plan = run("plan", "--data", "n2", "--survivor", "report-1", "report-6", cwd=self.root)
        name = re.search(r"^Plan: (.*)$", plan.stdout, re.MULTILINE)[1]
        applied = run("apply", "--data", "n2", "--survivor", "report-1", "report-6", "--accept-data-loss", name,
                      cwd=self.root)
        for what, done in (("plan", plan), ("apply", applied)):
            block = re.search(rf"^```text recover-quorum-{what}\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)[1]
            self.assertEqual(block, done.stdout)

    def test_a_majority_is_started(self):
        self.make(3, 0, "1:1:5", "3:1:4")
        self.refused(4, "Start nodes 1, 3", "plan", "--data", self.data(1), "--survivor", self.report(3))
        plan, text = self.plan(1)
        self.assertRegex(text, "(?s)never start again.*: 2, 3\n.*nothing is lost")
        self.assertEqual(len(plan), 8)

    def test_a_mangled_report(self):
        self.make(5, 0, "1:1:5", "2:1:4")
        file = self.report(2)
        text = file.read_text()
        file.write_text(text.replace("start_counter=1", "start_counter=2"))
        self.refused(2, r"report-2': This isn't a complete quorum report: its checksum", "plan", "--data", self.data(1),
                     "--survivor", file)
        file.write_text(text, encoding="utf-16")
        self.refused(2, "report-2': Line 1 isn't text in UTF-8", "plan", "--data", self.data(1), "--survivor", file)
        file.write_text(text, encoding="utf-8-sig")
        self.plan(1, file)
        file.write_text(text[:-20])
        self.refused(2, "its last line, the checksum, is missing", "plan", "--data", self.data(1), "--survivor", file)
        file.write_text("")
        self.refused(2, "isn't a complete", "plan", "--data", self.data(1), "--survivor", file)
        file.write_text(text.replace("report 1", "report 2", 1))
        self.refused(4, "version 2", "plan", "--data", self.data(1), "--survivor", file)
        self.refused(2, "can't be read", "plan", "--data", self.data(1), "--survivor", self.root / "none")
        file.write_bytes(text.replace("\n", "\r\n").encode())
        self.plan(1, file)

    def test_what_is_no_survivor(self):
        self.make(3, 0, "1:1:5")
        self.refused(1, "it is missing in", "report", "--data", self.data(2))
        self.assertEqual(list(self.data(2).glob("metadata/*")), [])
        (self.root / "empty").mkdir()
        self.refused(4, "has no meta.properties", "report", "--data", self.root / "empty")
        self.assertEqual(list((self.root / "empty").iterdir()), [])
        self.assertEqual(run("report", "--data", self.root / "none").returncode, 1)
        # Another node's store, moved here.
        shutil.copytree(self.data(1) / "metadata", self.data(3) / "metadata")
        self.refused(4, "belongs to node 1", "report", "--data", self.data(3))

    def test_a_damaged_store(self):
        self.make(3, 0, "1:1:50")
        log = max((self.data(1) / "metadata").glob("*.log"))
        content = bytearray(log.read_bytes())
        content[FIRST_RECORD_AT] ^= 1  # a later one shows that it's no torn tail
        log.write_bytes(content)
        for verb in (["report"], ["plan"], ["apply", "--accept-data-loss", "12345678"]):
            self.refused(1, "store of the metadata quorum|damage", *verb, "--data", self.data(1))
        self.assertEqual(log.read_bytes(), bytes(content))

    def test_a_running_broker_is_refused(self):
        self.make(3, 0, "1:1:5")
        with open(self.data(1) / ".lock", "r+b") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            for verb in (["report"], ["plan"], ["apply", "--accept-data-loss", "12345678"]):
                self.refused(4, "locked by a running process", *verb, "--data", self.data(1))

    def test_usage(self):
        self.assertEqual(run("--help").returncode, 0)
        self.assertIn("--accept-data-loss PLAN", run("plan", "--help").stdout)
        self.refused(2, "report, plan or apply")
        self.refused(2, "'repair' isn't a valid command", "repair")
        self.refused(2, "--data is missing", "report")
        self.refused(2, "--data needs a value", "report", "--data")
        self.refused(2, "isn't a valid flag of recover-quorum report", "report", "--survivor", "x")
        self.refused(2, "isn't a valid flag of recover-quorum plan", "plan", "--accept-data-loss", "x")
        self.refused(2, "isn't a valid flag", "plan", "x")
        self.assertIn("recover-quorum --help",
                      subprocess.run([CATAMARAND, "--help"], capture_output=True, text=True, check=True).stdout)


if __name__ == "__main__":
    MAKE_STORES = pathlib.Path(sys.argv.pop(2)).resolve()
    CATAMARAND = pathlib.Path(sys.argv.pop(1)).resolve()
    unittest.main()
