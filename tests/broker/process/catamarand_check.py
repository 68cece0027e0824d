#!/usr/bin/env python3
"""The broker as a process: start, probes, metrics, exit codes, stop.

  catamarand_check.py PATH_OF_CATAMARAND

Prints how long the start took and how much memory the idle broker holds.
"""

import fcntl
import json
import os
import pathlib
import resource
import shutil
import signal
import subprocess
import sys
import termios
import time
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers

IDLE_MIB_MAX = 40
# With gRPC and the others as shared libraries, as from conda-forge, pages of a hundred files are resident, too.
SHARED_LIBRARIES_MIB_MAX = 20
FIRST_BYTES = {"client": b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "peer": b"\0\0\0\5CTMR\1"}
IDENTITY_OF_0_5_0 = """version=1
cluster.id=00112233-4455-4677-8899-aabbccddeeff
node.id=4
directory.id=ffeeddcc-bbaa-4998-8776-655443322110
start.counter=7
checksum=269fc882
"""


def says_something(connection, first_bytes):
    """A server answers what its protocol begins with; a connection that is refused ends."""
    try:
        connection.sendall(first_bytes)
        return connection.recv(1) != b""
    except ConnectionError:
        return False


def run(*flags, env=None):
    done = subprocess.run(brokers.tied([brokers.CATAMARAND, *flags]), capture_output=True, text=True, check=False,
                          timeout=brokers.WAIT_SECONDS_MAX, env={**brokers.environment(), **(env or {})})
    brokers.check_log("catamarand", done.stderr)
    return done


class CatamarandTest(unittest.TestCase):
    def setUp(self):
        self.broker = brokers.Broker("--listen=127.0.0.1:0", "--http=127.0.0.1:0", "--listen.peer=",
                                     "--listen.replication=")
        self.addCleanup(self.broker.close)
        self.folder, self.data = self.broker.directory, self.broker.data

    def start(self, *flags, **process):
        self.broker.start(*flags, **process)
        return self.broker

    def test_tells_how_to_upgrade_when_a_broker_of_0_1_0_connects(self):
        broker = self.start()
        with broker.connect("peer") as connection:
            self.assertFalse(says_something(connection, FIRST_BYTES["client"]))
        brokers.wait_for("the advice", lambda: "stop all brokers, and start all" in broker.log())

    def test_start_serve_stop_restart(self):
        began = time.monotonic()
        broker = self.start()
        start_seconds = time.monotonic() - began
        self.assertEqual(broker.get("/livez"), (200, "[+] event_loops\nok\n"))
        self.assertEqual(broker.get("/startupz")[0], 200)
        status, body = broker.get("/readyz")
        self.assertEqual(status, 200, body)
        self.assertIn("[+] metadata: loaded", body)
        resident = broker.resident_mib()
        print(f"ready after {start_seconds * 1000:.0f} ms on an empty directory, "
              f"{resident:.1f} MiB resident", file=sys.stderr)
        if not brokers.sanitized():
            is_shared = "libgrpc" in pathlib.Path(f"/proc/{broker.process.pid}/maps").read_text()
            self.assertLess(resident, IDLE_MIB_MAX + is_shared * SHARED_LIBRARIES_MIB_MAX)
        code, text = broker.stop(), broker.log()
        self.assertEqual(code, 0, text)
        self.assertIn("broker_stopped: Stopped cleanly.", text)
        again = self.start("--log-format=json")
        code, text = again.stop(signal.SIGINT), again.log()
        self.assertEqual(code, 0, text)
        for line in text.splitlines():
            self.assertIn("event", json.loads(line))

    def test_metrics_are_clean(self):
        broker = self.start()
        status, body = broker.get("/metrics")
        self.assertEqual(status, 200)
        page = (pathlib.Path(__file__).resolve().parents[3] / "docs" / "metrics.md").read_text()
        for line in body.splitlines():
            if line.startswith("# TYPE "):
                self.assertIn(line.split()[2], page, "docs/metrics.md names every metric")
        self.assertIn("catamaran_metadata_healthy 1", body)
        self.assertIn("catamaran_build_info{version=", body)
        checked = subprocess.run(["promtool", "check", "metrics"], input=body, capture_output=True, text=True,
                                 timeout=60, check=False)
        self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)

    def test_it_answers_again_after_a_lack_of_descriptors(self):
        broker = self.start()
        pid = broker.process.pid
        limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
        held = len(os.listdir(f"/proc/{pid}/fd"))
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (held + 20, limits[1]))
        for port in ("client", "peer"):
            crowd = [broker.connect(port) for _ in range(100)]
            refused = [one for one in crowd if not says_something(one, FIRST_BYTES[port])]
            self.assertGreater(len(refused), 50, port)
            self.assertLess(len(os.listdir(f"/proc/{pid}/fd")), held + 20, "some are left for files")
            crowd += [broker.connect("http") for _ in range(30)]
            self.assertEqual(broker.get("/livez")[0], 200, "probes have a reserve, which silent clients can't keep")
            for one in crowd:
                one.close()
            brokers.wait_for("the end of its connections", lambda: len(os.listdir(f"/proc/{pid}/fd")) <= held + 5)
            with broker.connect(port) as again:
                self.assertTrue(says_something(again, FIRST_BYTES[port]), port)
            self.assertIn("[+] open_files: the process reached its limit", broker.get("/readyz")[1])
        self.assertEqual(broker.stop(), 0)

    def test_a_low_limit_of_open_files_is_logged(self):
        broker = self.start(preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (256, 1200)))
        self.assertEqual(broker.stop(), 0)
        self.assertRegex(broker.log(), "warning .*open_files_limit_low: .* is 1200. .* 200 replicas")

    def test_limits_beyond_the_memory_are_logged(self):
        broker = self.start("--limits.inflight_bytes=64GiB", "--tier.cache_bytes=1024GiB",
                            "--limits.memory_bytes=65536GiB")
        self.assertEqual(broker.stop(), 0)
        self.assertRegex(broker.log(), r"warning .*memory_too_small: .* can take \d+ MiB")

    def test_signals_that_come_together_are_one_wish(self):
        broker = self.start()
        # As timeout(1) does: to the process, and at once again to its group.
        began = time.monotonic()
        for _ in range(100):
            broker.process.send_signal(signal.SIGTERM)
        code, text = broker.wait(), broker.log()
        # Half a second later, which a busy machine can cause, one is a second wish.
        self.assertTrue(code == 0 or time.monotonic() - began >= 0.5, text)

    def test_a_hangup_without_a_terminal_is_ignored(self):
        broker = self.start()
        broker.process.send_signal(signal.SIGHUP)
        self.assertEqual(broker.get("/livez")[0], 200)
        code, text = broker.stop(), broker.log()
        self.assertEqual(code, 0, text)
        self.assertIn("signal=SIGTERM", text)

    def test_a_closed_terminal_stops_the_broker(self):
        master, terminal = os.openpty()
        broker = self.start(preexec_fn=lambda: fcntl.ioctl(terminal, termios.TIOCSCTTY, 0))
        os.close(terminal)
        os.close(master)
        code, text = broker.wait(), broker.log()
        self.assertEqual(code, 0, text)
        self.assertIn("signal=SIGHUP", text)

    def test_a_killed_broker_starts_again(self):
        self.start().kill()
        self.assertEqual(self.start().stop(), 0)

    def test_a_directory_belongs_to_one_process_and_one_node(self):
        broker = self.start()
        second = run(f"--data={self.data}", "--listen=127.0.0.1:0", "--http=127.0.0.1:0")
        self.assertEqual(second.returncode, 4, second.stderr)
        self.assertIn("DIRECTORY_IN_USE", second.stderr)
        broker.stop()
        other = run(f"--data={self.data}", "--node-id=2", "--listen=127.0.0.1:0", "--http=127.0.0.1:0")
        self.assertEqual(other.returncode, 4, other.stderr)
        self.assertIn("DIRECTORY_MISMATCH", other.stderr)

    def test_lost_metadata_is_told(self):
        self.start().stop()
        shutil.rmtree(self.data / "metadata")
        result = run(f"--data={self.data}", "--listen=127.0.0.1:0", "--http=127.0.0.1:0")
        self.assertEqual(result.returncode, 1, result.stderr)
        self.assertIn("CORRUPT_LOG", result.stderr)
        self.assertIn("it is missing in", result.stderr)
        self.assertIn("/metadata, although it was created there", result.stderr)

    def test_a_lost_log_of_the_metadata_is_told(self):
        self.start().stop()
        for log in (self.data / "metadata").glob("*.log"):
            log.unlink()
        result = run(f"--data={self.data}", "--listen=127.0.0.1:0", "--http=127.0.0.1:0")
        self.assertEqual(result.returncode, 1, result.stderr)
        self.assertIn("CORRUPT_LOG", result.stderr)
        self.assertIn(".log is missing", result.stderr)

    def test_a_taken_port_is_told(self):
        broker = self.start()
        for flag, name, address in (("--listen", "client", broker.client), ("--http", "http", broker.http)):
            other = {"--listen": "--http", "--http": "--listen"}[flag]
            # By default the other ports follow the client's, and anyone might have those.
            second = run(f"--data={self.folder / name}", f"{flag}={address}", f"{other}=127.0.0.1:0",
                         "--listen.peer=127.0.0.1:0", "--listen.replication=127.0.0.1:0")
            self.assertEqual(second.returncode, 4, second.stderr)
            self.assertIn(address.split(":")[1], second.stderr)

    def test_an_open_port_needs_consent(self) -> None:
        refused = run(f"--data={self.data}", "--listen=0.0.0.0:0", "--check-config")
        self.assertEqual(refused.returncode, 2)
        self.assertIn("set security.profile=open", refused.stderr)
        self.assertEqual(run("--listen=0.0.0.0:0", "--security.profile=open", "--check-config").returncode, 0)

    def test_an_earlier_release_gets_no_stricter_default_unasked(self) -> None:
        logins = ("--listeners.a.protocol=kafka", "--listeners.a.listen=127.0.0.1:0", "--listeners.a.login=required",
                  "--security.admins=User:ada")
        self.start(*logins).stop()
        self.start(*logins).stop()  # its own directory isn't one of an earlier release

        old = self.folder / "old"
        old.mkdir()
        (old / "meta.properties").write_text(IDENTITY_OF_0_5_0)
        flags = (*self.broker.command()[1:], *logins, f"--data={old}", "--node-id=4", f"--audit.file={old}/audit")
        for check in ((), ("--check-config",)):
            refused = run(*flags, *check)
            self.assertEqual(refused.returncode, 2)
            self.assertIn("To continue as before, set security.permissions=off", refused.stderr)
        self.assertEqual({file.name: file.read_text() for file in old.iterdir()},
                         {"meta.properties": IDENTITY_OF_0_5_0})
        for choice in ("off", "enforce"):
            self.assertEqual(run(*flags, f"--security.permissions={choice}", "--check-config").returncode, 0)

    def test_it_waits_for_an_address_that_comes_late(self) -> None:
        user = [] if os.geteuid() == 0 else ["--user"]
        # In a network of its own, which reaches nothing.
        command = ["unshare", "--net", *(["--map-root-user"] if user else []), "sh", "-c",
                   'ip link set lo up && exec "$@"', "sh", *self.broker.command(), "--listen.kafka=192.0.2.1:0",
                   "--security.profile=open"]

        def await_log(words: str) -> None:
            def has_them() -> bool:
                self.broker.check()
                return words in self.broker.log()

            brokers.wait_for(words, has_them)

        self.broker.launch(command)
        await_log("waits for the address '192.0.2.1'")
        self.assertEqual(self.broker.stop(), 0)
        self.assertFalse(self.data.exists())
        self.broker.launch(command)
        await_log("waits for the address '192.0.2.1'")
        subprocess.run(["nsenter", f"--target={self.broker.process.pid}", "--net", *user, "--preserve-credentials",
                        "ip", "address", "add", "192.0.2.1/32", "dev", "lo"], check=True)
        await_log("broker_started")

    def test_configuration_errors(self):
        wrong = run("--limits.request_byte=1")
        self.assertEqual(wrong.returncode, 2)
        self.assertIn("limits.request_bytes", wrong.stderr)
        wrong = run("--check-config", env={"CATAMARAN_LOG_LEVEL": "loud"})
        self.assertEqual(wrong.returncode, 2)
        self.assertIn("CATAMARAN_LOG_LEVEL", wrong.stderr)
        self.assertEqual(run("--config=/nowhere").returncode, 2)
        for flag in ("--config=~/broker.toml", "--ports-file=~/ports", "--data=~/data"):
            wrong = run(flag, "--check-config")
            self.assertEqual(wrong.returncode, 2)
            self.assertIn("'~' works only in a shell", wrong.stderr)
        self.assertEqual(run("serve").returncode, 2)
        self.assertEqual(run("--node.id").returncode, 2)

    def test_texts(self):
        self.assertIn("--ports-file", run("--help").stdout)
        self.assertRegex(run("--version").stdout, r"^catamarand \d+\.\d+\.\d+\ngRPC 1\.\d+\.\d+\n$")
        printed = run("--print-config", "--limits.calls=9", env={"CATAMARAN_NODE_RACK": "r"})
        self.assertEqual(printed.returncode, 0)
        self.assertIn("calls = 9  # flag --limits.calls", printed.stdout)
        self.assertIn('rack = "r"  # environment CATAMARAN_NODE_RACK', printed.stdout)
        for flags in (["--security.admin_password_file=absent"], ["--audit.file=absent/audit"],
                      ["--tls.client=required", "--tls.certificate=absent", "--tls.key=absent"]):
            self.assertIn("absent", run(*flags, "--check-config").stderr)
        self.assertEqual(run("--check-config").stdout, "The configuration is valid.\n")


if __name__ == "__main__":
    brokers.use(sys.argv[1])
    brokers.run_tests(sys.argv[2:])
