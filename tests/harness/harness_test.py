#!/usr/bin/env python3
"""Checks that brokers.py and namespaces.py keep their promises (README.md), with shell commands as brokers."""

import pathlib
import socket
import subprocess
import sys
import unittest

import brokers

HERE = pathlib.Path(__file__).resolve().parent
REPORT = "==7==ERROR: AddressSanitizer: heap-use-after-free"


class HarnessTest(unittest.TestCase):

    def setUp(self):
        self.directory = self.enterContext(brokers.Workspace()).directory

    def launch(self, script):
        broker = brokers.BrokerProcess("the broker")
        self.addCleanup(broker.close)
        broker.launch(["sh", "-c", script])
        return broker

    def script(self, text):
        """The command of a test with this text."""
        file = self.directory / "test.py"
        file.write_text(f"import os, sys\nsys.path.append({str(HERE)!r})\nimport brokers, namespaces\n{text}\n")
        return brokers.tied([sys.executable, file])

    def assert_fails(self, text, words):
        done = subprocess.run(self.script(text), capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn(words, done.stderr)

    def test_a_report_fails_even_if_the_broker_is_killed(self):
        broker = self.launch(f"echo '{REPORT}'; exec tail -f /dev/null")
        brokers.wait_for("the report", broker.log)
        self.assertRaisesRegex(AssertionError, "heap-use-after-free", broker.kill)

    def test_an_unexpected_end_fails(self):
        broker = self.launch("echo last words")
        broker.process.wait()
        self.assertRaisesRegex(AssertionError, "(?s)unexpectedly with code 0.*last words", broker.close)

    def test_a_crash_is_never_expected(self):
        self.assertEqual(self.launch("exit 4").wait(), 4)
        self.assertRaisesRegex(AssertionError, "SIGSEGV", self.launch("kill -SEGV $$").wait)

    def test_a_failure_shows_the_log(self):
        self.assert_fails("""
import unittest
class Test(unittest.TestCase):
    def test(self):
        broker = self.enterContext(brokers.BrokerProcess("broker"))
        broker.launch(["echo", "its", "words"])
        broker.wait()
        self.fail()
brokers.run_tests([])""", "its words")

    def test_a_reserved_port_is_taken_but_for_its_server(self):
        with brokers.reserved_port() as port, socket.socket() as other:
            self.assertRaises(OSError, other.bind, ("127.0.0.1", port))
            socket.create_server(("127.0.0.1", port)).close()

    def test_nothing_survives_a_killed_test(self):
        for start in ("os.spawnvp(os.P_NOWAIT, 'setpriv', brokers.tied(['sh', '-c', 'echo; exec sleep 600']))",
                      "namespaces.isolate(); os.system('setsid --fork sh -c \"echo; exec sleep 600\"')"):
            test = subprocess.Popen(self.script(f"{start}\nos.execlp('sleep', 'sleep', '600')"), stdout=subprocess.PIPE,
                                    env={**brokers.environment(), "TMPDIR": str(self.directory)})
            self.assertEqual(test.stdout.readline(), b"\n")
            test.kill()
            test.communicate(timeout=brokers.WAIT_SECONDS_MAX)  # until no process has the pipe

    def test_all_ports_are_free_in_isolation(self):
        with socket.create_server(("127.0.0.1", 0)) as taken:
            self.assert_fails(f"namespaces.isolate(); import socket; socket.create_server({taken.getsockname()})\n"
                              "sys.exit('it was free')", "it was free")

    def test_a_report_of_any_isolated_process_fails(self):
        self.assert_fails("namespaces.isolate()\npath = os.environ['ASAN_OPTIONS'].rpartition('log_path=')[2]\n"
                          f"open(path + '.7', 'w').write('{REPORT}')", "heap-use-after-free")

    def test_a_crash_of_a_detached_process_fails(self):
        self.assert_fails("""
namespaces.isolate()
pid = int(os.popen("sleep 600 >/dev/null & echo $!").read())
brokers.wait_for("its parent's end", lambda: "PPid:\\t1\\n" in open(f"/proc/{pid}/status").read())
os.kill(pid, 11)
brokers.wait_for("its end", lambda: not os.path.exists(f"/proc/{pid}"))""", "crashed with SIGSEGV")


if __name__ == "__main__":
    unittest.main()
