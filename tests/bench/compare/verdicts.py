"""Whether the JVMs are warm, and what limited a run."""

import os
import pathlib
import statistics
import time

Figures = dict[str, float]

RISE_MAX = 0.03
COMPILERS_MAX = 0.1  # cores
WARMTH_RULE = (f"Warm: two steps of load were at most {RISE_MAX:.0%} faster than the two before (at the fixed rate: in "
               f"records per CPU time), and the JVMs' compilers used at most {COMPILERS_MAX:.0%} of a core.")
RATE_KEPT = 0.98
BUSY = {"CPU": 0.85, "disk": 0.7}
LIMIT_RULE = (f"Limit: the CPU if the machine's cores were {BUSY['CPU']:.0%} busy, and the disk if it had requests for "
              f"{BUSY['disk']:.0%} of the time. A system that kept up with the fixed rate has none.")


def is_warm(steps: list[Figures], is_paced: bool) -> bool:
    """The rate alone would mislead: it's also level while busy compilers take a constant share of few cores."""
    rates = [1 / (step["brokers"] + step["client"]) if is_paced else step["rate"] for step in steps]
    return (len(steps) >= 4 and sum(rates[-2:]) <= (1 + RISE_MAX) * sum(rates[-4:-2])
            and statistics.mean(step["compilers"] for step in steps[-2:]) <= COMPILERS_MAX)


def counters(directory: pathlib.Path) -> Figures:
    """The time, and for how many seconds the mean core and the directory's disk were busy, each from any origin.

    They are the whole machine's, so they include the kernel's write-back. A tmpfs or an overlay has no disk."""
    now, device = time.monotonic(), directory.stat().st_dev
    idle_ticks = sum(map(int, pathlib.Path("/proc/stat").read_text().split()[4:6]))  # idle and iowait
    found = {"time": now, "CPU": now - idle_ticks / os.sysconf("SC_CLK_TCK") / (os.cpu_count() or 1)}
    if (disk := pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")).exists():
        found["disk"] = int(disk.read_text().split()[9]) / 1000  # io_ticks
    return found


def busy_shares(before: Figures, after: Figures) -> Figures:
    return {name: (after[name] - before[name]) / (after["time"] - before["time"]) for name in BUSY if name in after}


def limit(runs: list[Figures], fixed_rate: int) -> str:
    """The verdict on the medians of the runs, and the shares that it rests on. Rate 0 is full speed."""
    run = {name: statistics.median(each[name] for each in runs) for name in runs[0]}
    if fixed_rate and run["rate"] >= RATE_KEPT * fixed_rate:
        verdict = "none"
    else:
        busy = [name for name, least in BUSY.items() if run.get(name, 0) >= least]
        verdict = " and ".join(busy) or ("neither" if "disk" in run else "unknown")
    return f"{verdict} ({', '.join(f'{run[name]:.0%}' if name in run else '?' for name in BUSY)})"
