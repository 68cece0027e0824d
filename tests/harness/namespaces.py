"""Gives a test its own network, mounts and processes (README.md)."""

import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile

import brokers

SKIPPED = 77
INSIDE = "TEST_IS_ISOLATED"
UNSHARE = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
WITHOUT_ROOT = ["--map-current-user", "--keep-caps"]


def need_tools(*names: str) -> None:
    if missing := [name for name in names if shutil.which(name) is None]:
        sys.exit(f"This test needs {', '.join(missing)}. Run deploy/install-deps.sh test.")


def isolate(needs_root: bool = False) -> None:
    """Runs this script again in new namespaces, and returns only there. Call it before anything is started.

    All ports are free there, and every process, mount and network device ends with the test. The test fails if one of
    its processes has a sanitizer report, or if one that runs in the background crashes. With `needs_root`, the test
    is skipped without these rights.
    """
    if os.environ.pop(INSIDE, None):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        if test := os.fork():
            sys.exit(_reap(test))
        return
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    need_tools("unshare", "setpriv", "ip")
    command = _unshare_command(needs_root)
    with tempfile.TemporaryDirectory(prefix="catamaran-reports.") as reports:
        # The log of a broker that the test doesn't start itself can be anywhere, or be deleted.
        variables = {name: f"{os.environ.get(name, '')}:log_path={reports}/report"
                     for name in ("ASAN_OPTIONS", "TSAN_OPTIONS", "UBSAN_OPTIONS")}
        code = subprocess.run(brokers.tied([*command, sys.executable, *sys.argv]), check=False,
                              env={**os.environ, **variables, INSIDE: "1"}).returncode
        for report in pathlib.Path(reports).iterdir():
            brokers.check_log(f"Process {report.suffix[1:]}", report.read_text(errors="replace"))
    sys.exit(code)


def _unshare_command(needs_root: bool) -> list[str]:
    for command in [UNSHARE] if needs_root else [UNSHARE, UNSHARE + WITHOUT_ROOT]:
        tried = subprocess.run([*command, "true"], capture_output=True, text=True, check=False)
        if tried.returncode == 0:
            return command
    if needs_root:
        print(f"SKIPPED: this test needs the rights of root. {tried.stderr}", end="")
        sys.exit(SKIPPED)
    sys.exit("This test needs namespaces. Run it as root (in a container: a privileged one), or allow user namespaces. "
             + tried.stderr.strip())


def _reap(test: int) -> int:
    """The work of process 1, which inherits every process whose parent has ended. Returns the test's exit code."""
    crashed = False
    while True:
        process, status = os.wait()
        code = os.waitstatus_to_exitcode(status)
        if -code in brokers.CRASH_SIGNALS:
            print(f"Process {process} crashed with {signal.Signals(-code).name}.", file=sys.stderr)
            crashed = True
        if process == test:
            return 1 if crashed or code < 0 else code
