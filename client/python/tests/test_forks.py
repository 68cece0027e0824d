"""The README's advice about other processes. install_test.sh runs this with old versions of gRPC, too."""

from __future__ import annotations

import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import unittest

from mock_broker import WAIT_SECONDS, MockBroker, Stream
from test_producer import acknowledge, open_session

PROGRAM = """
import multiprocessing, os, subprocess, sys, warnings
from catamaran import Admin, Producer

def store(address):
    with Producer(address) as producer:
        return producer.send("cars", b"x").result().offset

def work_beside(make_pool, address):
    with Producer(address) as producer:
        producer.send("cars", b"x").result()
        with make_pool() as pool:
            assert pool.map(store, [address] * 2) == [7, 7]
        subprocess.run([sys.executable, "-c", ""], check=True)
        producer.send("cars", b"x").result()

if __name__ == "__main__":
    address = sys.argv[1]
    {}
"""


@unittest.skipUnless(hasattr(os, "fork"), "needs fork")
class ForkTest(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = MockBroker()
        self.addCleanup(self.broker.close)
        self.broker.on_stream = lambda stream: threading.Thread(target=self.store, args=(stream,), daemon=True).start()

    @staticmethod
    def store(stream: Stream) -> None:
        open_session(stream)
        try:
            for request in iter(stream.receive, None):
                acknowledge(stream, request, 7)
        except Exception:  # the client has canceled the stream
            stream.end()

    def warnings_of(self, *lines: str) -> int:
        with tempfile.TemporaryDirectory() as folder:
            program = pathlib.Path(folder, "program.py")
            program.write_text(PROGRAM.format("\n    ".join(lines)))
            command = [sys.executable, str(program), self.broker.address]
            done = subprocess.run(command, capture_output=True, text=True, timeout=6 * WAIT_SECONDS)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stderr.count("forks while a Catamaran client is open")

    def test_spawn_works_beside_an_open_client(self) -> None:
        self.assertEqual(
            0, self.warnings_of("work_beside(lambda: multiprocessing.get_context('spawn').Pool(2), address)")
        )

    def test_a_fork_before_the_first_client_works(self) -> None:
        lines = "pool = multiprocessing.get_context('fork').Pool(2)", "work_beside(lambda: pool, address)"
        self.assertEqual(0, self.warnings_of(*lines))

    def test_a_fork_with_an_open_client_warns(self) -> None:
        """The client hasn't connected, so gRPC has no part in the result."""
        fork = "os.wait() if os.fork() else os._exit(0)"
        self.assertEqual(1, self.warnings_of("admin = Admin(address)", fork, "admin.close()", fork))


if __name__ == "__main__":
    unittest.main()
