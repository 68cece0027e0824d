"""Processes on this machine, what they use, and what the machine is."""

import contextlib
import os
import pathlib
import platform
import re
import resource
import shutil
import signal
import subprocess
from typing import IO

ROOT = pathlib.Path(__file__).resolve().parents[3]
STOP_SECONDS_MAX = 40
FETCH_SECONDS_MAX = 1800


class Failure(AssertionError):
    """Ends the benchmark. Its text is for the user."""


class Missing(Exception):
    """The benchmark can't run here. Its text says what it lacks, in one line."""


def need(*programs: str) -> None:
    """A program is a path, or a name on the PATH."""
    for program in programs:
        if not shutil.which(program):
            advice = "Build it, or name another build" if "/" in program else "Run deploy/install-deps.sh test"
            raise Missing(f"{program} is missing. {advice}")


def need_space(directory: pathlib.Path, size: int) -> None:
    if shutil.disk_usage(directory).free < size:
        raise Missing(f"{directory.parent} has less than {size / 1e9:.0f} GB free. Name another disk with --data")


def start(command: list[str], output: IO[bytes] | int) -> subprocess.Popen[bytes]:
    """Starts a process that ends with this one, even if this one is killed. Ctrl-C reaches only this one."""
    return subprocess.Popen(["setpriv", "--pdeathsig", "TERM", "--", *command], stdin=subprocess.DEVNULL,
                            stdout=output, stderr=subprocess.STDOUT, start_new_session=True)


def stop(process: subprocess.Popen[bytes]) -> None:
    """Stops a process that still runs, and what it has started."""
    if process.poll() is not None:
        return
    process.terminate()
    try:
        process.wait(STOP_SECONDS_MAX)
    except subprocess.TimeoutExpired:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def run(command: list[str], seconds_max: float = 120) -> str:
    """The output of a command, which must succeed."""
    process = start(command, subprocess.PIPE)
    try:
        output = process.communicate(timeout=seconds_max)[0].decode(errors="replace")
    except subprocess.TimeoutExpired:
        raise Failure(f"This command still ran after {seconds_max:.0f} s: {' '.join(command)}") from None
    finally:
        stop(process)
    if process.returncode != 0:
        raise Failure(f"This command failed: {' '.join(command)}\n{output[-2000:].strip()}")
    return output


def fetch(program: str, *words: str) -> None:
    """Runs a program of the tree that downloads or builds something."""
    run([str(ROOT / program), *words], FETCH_SECONDS_MAX)


def seconds_of_clients() -> float:
    """Processor time of all commands that have ended."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def bytes_read_from_disk(processes: list[int]) -> int:
    """What running processes have read that wasn't in the page cache."""
    texts = (pathlib.Path(f"/proc/{process}/io").read_text() for process in processes)
    return sum(int(re.findall(r"^read_bytes: (\d+)", text, re.MULTILINE)[0]) for text in texts)


def stored_bytes(directory: pathlib.Path) -> int:
    """Disk space of all files but Catamaran's journals, which stay. Files that are deleted meanwhile don't count."""
    total = 0
    for folder, _, names in os.walk(directory):
        for name in (each for each in names if not each.startswith("journal.")):
            with contextlib.suppress(FileNotFoundError):
                total += os.lstat(os.path.join(folder, name)).st_blocks * 512
    return total


def memory_bytes() -> int:
    return os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")


def describe() -> str:
    processors = re.findall(r"^model name\s*: (.*)$", pathlib.Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    memory = memory_bytes() / (1 << 30)
    system = platform.freedesktop_os_release().get("PRETTY_NAME", "Linux")
    return (f"{os.cpu_count()} cores ({processors[0] if processors else platform.machine()}), {memory:.0f} GiB of "
            f"memory, {system}, kernel {platform.release()}")
