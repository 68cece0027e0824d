"""Real brokers for tests and benchmarks (README.md).

    with brokers.Cluster(3, "--log.level=debug") as cluster:
        cluster.run("topic", "create", "cars")
        cluster.brokers[0].kill()

Whatever goes wrong raises an AssertionError that quotes the broker's log.
"""

import argparse
import contextlib
import functools
import http.client
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable, Iterator, Sequence
from typing import Any, ClassVar, Self, TypeVar

WAIT_SECONDS_MAX = 120
POLL_SECONDS = 0.02
TAIL_CHARACTERS = 4000
CRASH_SIGNALS = (signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV)
SANITIZER_REPORT = re.compile(r"(ERROR|WARNING|FATAL|SUMMARY): \w+Sanitizer|Sanitizer:DEADLYSIGNAL|: runtime error: ")

# The programs under test: set by use, use_build or main.
CATAMARAN = ""
CATAMARAND = ""
KEEP = False  # data and logs stay after the test

T = TypeVar("T")
Word = str | os.PathLike[str]


def use(catamarand: Word, catamaran: Word = "") -> None:
    global CATAMARAN, CATAMARAND
    CATAMARAND, CATAMARAN = (os.path.abspath(path) if path else "" for path in (catamarand, catamaran))


def use_build(build: pathlib.Path) -> None:
    use(build / "broker/catamarand", build / "client/cli/catamaran")


def sanitized() -> bool:
    """Whether the programs are built with a sanitizer, whose shadow memory no limit of ours counts."""
    return "ASAN_OPTIONS" in os.environ


def wait_for(what: str | Callable[[], str], condition: Callable[[], T]) -> T:
    """Returns the first result of condition() that is true. `what` is a text, or a function that returns one."""
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {WAIT_SECONDS_MAX} s for {what() if callable(what) else what}")
        time.sleep(POLL_SECONDS)
    return result


@contextlib.contextmanager
def reserved_port(number: int = 0) -> Iterator[int]:
    """A port that the kernel gives to no other test, even while its server is down.

    The socket is bound and doesn't listen, so a server that sets SO_REUSEADDR can use the port.
    """
    with socket.socket() as holder:
        holder.bind(("127.0.0.1", number))
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        yield holder.getsockname()[1]


def tied(command: Sequence[Word]) -> list[Word]:
    """The command, so that it's killed when the thread that starts it ends, in whatever way."""
    # The shell covers an end of this process before setpriv has run.
    return ["setpriv", "--pdeathsig", "KILL", "sh", "-c", '[ "$PPID" = "$0" ] && exec "$@"', str(os.getpid()), *command]


def environment(addresses: str = "") -> dict[str, str]:
    """This process's variables without the user's settings, and the brokers that the command line must use."""
    clean = {name: value for name, value in os.environ.items()
             if not name.startswith("CATAMARAN_") and not name.lower().endswith("_proxy")}
    return {**clean, "NO_COLOR": "1", **({"CATAMARAN_BROKERS": addresses} if addresses else {})}


def run(addresses: str, *words: Word, stdin: bytes = b"",
        seconds: float = 2 * WAIT_SECONDS_MAX) -> subprocess.CompletedProcess[bytes]:
    """Runs the command line. The caller judges the exit code."""
    done = subprocess.run([CATAMARAN, *words], input=stdin, capture_output=True, timeout=seconds, check=False,
                          env=environment(addresses))
    check_log("catamaran", done.stderr.decode(errors="replace"))
    return done


def error_of(result: subprocess.CompletedProcess[bytes]) -> Any:
    """The error object that the command line wrote in JSON mode."""
    return json.loads(result.stderr.splitlines()[-1])["error"]


def json_lines(data: str | bytes) -> list[Any]:
    return [json.loads(line) for line in data.splitlines()]


def check_log(name: str, text: str) -> None:
    if found := SANITIZER_REPORT.search(text):
        start = text.rfind("\n", 0, found.start()) + 1
        raise AssertionError(f"{name} has a sanitizer report:\n{text[start:start + 5 * TAIL_CHARACTERS]}")


def dev_logs(parent: pathlib.Path) -> str:
    """The ends of the logs of the clusters that `catamaran dev start` has made in this directory."""
    return "".join(f"\n---- {log}\n{log.read_text(errors='replace')[-TAIL_CHARACTERS:]}"
                   for log in sorted(parent.glob("*/broker-*/log")))


class Workspace(contextlib.ExitStack):
    """A temporary directory, and what must end before it's deleted. `with` calls start()."""

    def __init__(self, parent: pathlib.Path | None = None) -> None:
        super().__init__()
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="catamaran-test.", dir=parent))
        if KEEP:
            print(f"Data and logs: {self.directory}", file=sys.stderr)
        else:
            self.callback(shutil.rmtree, self.directory, ignore_errors=True)

    def __enter__(self) -> Self:
        try:
            self.start()
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def start(self) -> None:
        pass


class BrokerProcess(Workspace):
    """Watches a catamarand that any command starts. It can be launched again after each end.

    The broker must end only by stop() or kill(), or while the test expects it, with wait() or has_ended(). Every end,
    and close(), checks that the broker hasn't crashed and that its log has no sanitizer report.
    """

    unclosed: ClassVar[list["BrokerProcess"]] = []

    def __init__(self, name: str, parent: pathlib.Path | None = None) -> None:
        super().__init__(parent)
        self.name = name
        self.process: subprocess.Popen[bytes]  # of the last launch
        self.up = False  # launched, and not yet known to have ended
        self._log = self.directory / "log"
        self._log.touch()
        self._launched_at = 0  # in the log
        self.unclosed.append(self)
        self.push(self._end)

    def launch(self, command: Sequence[Word], **popen: Any) -> None:
        self.check()
        assert not self.up, f"{self.name} is still running"
        with open(self._log, "ab") as log:
            self._launched_at = log.tell()
            self.process = subprocess.Popen(tied(command), stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            start_new_session=True, **{"env": environment(), **popen})
        self.up = True

    def log(self) -> str:
        """Since the last launch."""
        return self._log.read_bytes()[self._launched_at:].decode(errors="replace")

    def tail(self) -> str:
        return f"---- the log of {self.name}\n{self._log.read_text(errors='replace')[-TAIL_CHARACTERS:]}"

    def check(self) -> None:
        if self.up and self.process.poll() is not None:
            raise AssertionError(f"{self.name} ended unexpectedly with code {self.wait()}\n{self.tail()}")

    def wait(self, seconds: float = WAIT_SECONDS_MAX) -> int:
        """Waits for an end that the test expects, and returns the exit code."""
        try:
            code = self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError(f"{self.name} didn't end within {seconds} s\n{self.tail()}") from None
        self.up = False
        check_log(self.name, self.log())
        if -code in CRASH_SIGNALS:
            raise AssertionError(f"{self.name} crashed with {signal.Signals(-code).name}\n{self.tail()}")
        return code

    def has_ended(self) -> bool:
        """For a broker that is allowed to end by itself."""
        if self.up and self.process.poll() is not None:
            self.wait()
        return not self.up

    def stop(self, how: signal.Signals = signal.SIGTERM, seconds: float = WAIT_SECONDS_MAX) -> int:
        self.check()
        self.process.send_signal(how)
        return self.wait(seconds)

    def kill(self) -> None:
        if self.up:
            self.stop(signal.SIGKILL)

    def _end(self, _kind: object, failure: BaseException | None, _traceback: object) -> None:
        self.unclosed.remove(self)
        if isinstance(failure, Exception):
            print(self.tail(), file=sys.stderr)
        if self.up:
            self.stop()  # a killed broker isn't checked for leaks


class Broker(BrokerProcess):
    """A broker on loopback. It has the same addresses after each start. A later flag overrides an earlier one."""

    def __init__(self, *flags: str, node: int = 1, kafka: bool = False, console: bool = False, schemas: bool = False,
                 parent: pathlib.Path | None = None) -> None:
        super().__init__(f"broker {node}", parent)
        self.node = node
        self.flags = list(flags)
        self.data = self.directory / "data"
        self.kafka = self.reserve_address() if kafka else ""
        self.console = self.reserve_address() if console else ""
        self.schemas = self.reserve_address() if schemas else ""
        self._ports = self.directory / "ports"
        self.move()

    def reserve_address(self) -> str:
        return f"127.0.0.1:{self.enter_context(reserved_port())}"

    def move(self) -> None:
        """Gives the next start other addresses."""
        self.client, self.http, self.peer, self.replication = (self.reserve_address() for _ in range(4))

    def command(self) -> list[Word]:
        listeners = [f"--listen.{name}={getattr(self, name)}"
                     for name in ("client", "http", "peer", "replication")]
        listeners += [f"--listen.{name}={getattr(self, name)}"  # released versions lack these keys
                      for name in ("kafka", "console", "schemas") if getattr(self, name)]
        return [CATAMARAND, f"--node.id={self.node}", f"--data.directory={self.data}", f"--ports-file={self._ports}",
                *listeners, *self.flags]

    def spawn(self, *flags: str, **popen: Any) -> None:
        """Starts the broker, with more flags for this run, and doesn't wait."""
        self._ports.unlink(missing_ok=True)
        self.launch([*self.command(), *flags], **popen)

    def start(self, *flags: str, **popen: Any) -> None:
        """Like spawn, and returns when the broker is ready."""
        self.spawn(*flags, **popen)
        self.wait_until_ready()

    def wait_until_ready(self) -> None:
        def is_ready() -> bool:
            self.check()
            return self._ports.exists()

        wait_for(lambda: f"the start of {self.name}\n{self.tail()}", is_ready)
        told = dict(line.split("=") for line in self._ports.read_text().split())
        self.client, self.http, self.peer = told["client"], told["http"], told["peer"]  # a flag can ask for port 0

    def get(self, path: str) -> tuple[int, str]:
        """The status and the body from the HTTP port."""
        with contextlib.closing(http.client.HTTPConnection(self.http, timeout=WAIT_SECONDS_MAX)) as connection:
            connection.request("GET", path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def connect(self, listener: str) -> socket.socket:
        host, port = getattr(self, listener).split(":")
        return socket.create_connection((host, int(port)), timeout=WAIT_SECONDS_MAX)

    def resident_mib(self) -> float:
        pages = int(pathlib.Path(f"/proc/{self.process.pid}/statm").read_text().split()[1])
        return pages * os.sysconf("SC_PAGE_SIZE") / 2**20


@functools.cache
def _has_allow_partial(_program: Word) -> bool:
    return b"--allow-partial" in run("", "consume", "--help").stdout


def allow_partial() -> tuple[str, ...]:
    """The flags with which `consume` prints what it can. tests/releases also runs programs that need none."""
    return ("--allow-partial",) if _has_allow_partial(CATAMARAN) else ()


class Cluster(Workspace):
    """Brokers 1 to `size`. Their flags can be changed until start(), which returns when the cluster is healthy."""

    def __init__(self, size: int, *flags: str, kafka: bool = False, console: bool = False, schemas: bool = False,
                 parent: pathlib.Path | None = None) -> None:
        super().__init__(parent)
        self.size = size
        self.brokers: list[Broker] = []
        for node in range(1, size + 1):
            seeds = [f"--cluster.seeds={self.brokers[0].peer}"] if self.brokers else []
            broker = Broker(*seeds, *flags, node=node, kafka=kafka, console=console, schemas=schemas,
                            parent=self.directory)
            self.brokers.append(self.push(broker))
            if size > 1:  # the last ones would wait for a quorum to take their partitions
                self.callback(self.brokers[-1].kill)

    def start(self) -> None:
        for broker in self.brokers:
            broker.start()
        self.wait_until_healthy()

    @property
    def addresses(self) -> str:
        """For gRPC clients."""
        return ",".join(broker.client for broker in self.brokers if broker.up)

    def wait_until_healthy(self) -> None:
        self.run("cluster", "health", f"--exit-when-healthy={WAIT_SECONDS_MAX}s")

    def create_table(self, name: str, *flags: str) -> None:
        """Returns when every running broker knows it."""
        self.run("table", "create", name, *flags)
        wait_for(f"the table {name}", lambda: all(
            run(broker.client, "table", "list", name).returncode == 0 for broker in self.brokers if broker.up))

    def run(self, *words: object, stdin: str = "") -> str:
        """The output of the command line, which must succeed."""
        done = run(self.addresses, "--quiet", *map(str, words), stdin=stdin.encode())
        if done.returncode != 0:
            said = (done.stdout + done.stderr).decode(errors="replace")[-TAIL_CHARACTERS:]
            raise AssertionError(f"catamaran {' '.join(map(str, words))} failed:\n{said}")
        return done.stdout.decode()

    def ask(self, *words: object) -> Any:
        return json.loads(self.run(*words, "--output", "json"))

    def records(self, topic: str) -> list[Any]:
        """Those that can be read at this moment."""
        return json_lines(self.run("consume", topic, "--offset", "start:end", "--output", "json", *allow_partial()))


class _ResultWithLogs(unittest.TextTestResult):
    def _exc_info_to_string(self, *arguments: Any) -> str:
        text = super()._exc_info_to_string(*arguments)  # type: ignore[misc]
        return "\n".join([text, *(broker.tail() for broker in BrokerProcess.unclosed)])


def run_tests(arguments: Sequence[str], verbosity: int = 1) -> None:
    """Like unittest.main. Each failure is followed by the logs of the brokers."""
    unittest.TextTestRunner.resultclass = _ResultWithLogs  # type: ignore[assignment]
    unittest.main(argv=[sys.argv[0], *arguments], verbosity=verbosity)


def main() -> None:
    """For a test whose arguments are --catamaran PATH --catamarand PATH, and those of unittest."""
    parser = argparse.ArgumentParser(description=sys.modules["__main__"].__doc__)
    parser.add_argument("--catamaran", required=True)
    parser.add_argument("--catamarand", required=True)
    options, rest = parser.parse_known_args()
    use(options.catamarand, options.catamaran)
    run_tests(rest)
