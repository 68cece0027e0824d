"""Processes on this machine, what they use, and what the machine is."""

import contextlib
import os
import pathlib
import platform
import re
import resource
import signal
import statistics
import subprocess
import time
from typing import IO

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")
STOP_SECONDS_MAX = 40
PROBE_SYNCS = 500
PROBE_BYTES = 1 << 30


class Failure(AssertionError):
    """Ends the comparison. Its text is for the user."""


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
        raise Failure(f"This command still ran after {seconds_max:.0f} s:\n{' '.join(command)}") from None
    finally:
        stop(process)
    if process.returncode != 0:
        raise Failure(f"This command failed:\n{' '.join(command)}\n{output[-2000:].strip()}")
    return output


def seconds_of_clients() -> float:
    """Processor time of all commands that have ended."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def seconds_of(processes: list[int]) -> float:
    """Processor time of running processes."""
    total = 0
    for process in processes:
        fields = pathlib.Path(f"/proc/{process}/stat").read_text().rsplit(") ", 1)[1].split()
        total += int(fields[11]) + int(fields[12])
    return total / TICKS_PER_SECOND


def seconds_of_machine() -> float:
    """Processor time of everything on this machine, in which virtual machines beside it count as well."""
    user, nice, system, _, _, irq, softirq, steal = map(
        int, pathlib.Path("/proc/stat").read_text().split("\n", 1)[0].split()[1:9])
    return (user + nice + system + irq + softirq + steal) / TICKS_PER_SECOND


def memory_mib(process: int) -> float:
    status = pathlib.Path(f"/proc/{process}/status").read_text()
    return int(re.findall(r"^VmRSS:\s+(\d+) kB", status, re.MULTILINE)[0]) / 1024


def bytes_read_from_disk(processes: list[int]) -> int:
    """What running processes have read that wasn't in the page cache."""
    texts = (pathlib.Path(f"/proc/{process}/io").read_text() for process in processes)
    return sum(int(re.findall(r"^read_bytes: (\d+)", text, re.MULTILINE)[0]) for text in texts)


def available_memory() -> int:
    """Bytes that programs and the page cache can still take."""
    text = pathlib.Path("/proc/meminfo").read_text()
    return int(re.findall(r"^MemAvailable:\s+(\d+) kB", text, re.MULTILINE)[0]) * 1024


def stored_bytes(directory: pathlib.Path) -> int:
    """Disk space of all files but Catamaran's journals, which stay. Files that are deleted meanwhile don't count."""
    total = 0
    for folder, _, names in os.walk(directory):
        for name in (each for each in names if not each.startswith("journal.")):
            with contextlib.suppress(FileNotFoundError):
                total += os.lstat(os.path.join(folder, name)).st_blocks * 512
    return total


def describe() -> str:
    processors = re.findall(r"^model name\s*: (.*)$", pathlib.Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / (1 << 30)
    system = platform.freedesktop_os_release().get("PRETTY_NAME", "Linux")
    return (f"{os.cpu_count()} cores ({processors[0] if processors else platform.machine()}), {memory:.0f} GiB of "
            f"memory, {system}, kernel {platform.release()}")


def describe_disk(directory: pathlib.Path) -> str:
    """Measures the disk as the brokers use it: one long file, and small writes that are synced one by one."""
    file = directory / "probe"
    block = os.urandom(1 << 20)
    times = []
    with open(file, "wb", buffering=0) as probe:
        began = time.monotonic()
        for _ in range(PROBE_BYTES // len(block)):
            probe.write(block)
        os.fdatasync(probe.fileno())
        rate = PROBE_BYTES / (time.monotonic() - began)
        for _ in range(PROBE_SYNCS):
            began = time.monotonic()
            probe.write(block[:4096])
            os.fdatasync(probe.fileno())
            times.append((time.monotonic() - began) * 1000)
    file.unlink()
    system = run(["stat", "--file-system", "--format=%T", str(directory)]).strip()
    return (f"{system}, writes {rate / 1e6:.0f} MB/s, syncs 4 KiB in {statistics.median(times):.2f} ms (median) and "
            f"{statistics.quantiles(times, n=100)[98]:.2f} ms (99th percentile)")
