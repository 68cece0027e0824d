"""Measures `catamaran backup` beside `catamaran bench`, with some records and with ten times as many, on three brokers.

The topic has three synced replicas. Each time is that of the whole command, and the memory is its peak. A restore
includes the count of what has arrived.
"""

import argparse
import collections
import os
import shutil
import subprocess
import time

import arguments
import machine
import report
import systems

TOPIC = "saved"
MIB = 1 << 20
PEERS = {"backup create": "bench consume", "backup create --compression none": "bench consume",
         "backup restore": "bench produce"}


def add_options(parser: arguments.Parser) -> None:
    parser.data("/var/tmp")
    parser.rounds(2)
    parser.option("megabytes", arguments.number(1, 100_000), 128, "of the smaller topic, in MiB")
    parser.option("partitions", arguments.number(1, 10_000), 6, "of the topic")


def timed(command: list[str]) -> tuple[float, float]:
    """The seconds and the peak memory in MiB."""
    os.sync()
    began = time.monotonic()
    with machine.start(command, subprocess.PIPE) as process:
        try:
            output = process.stdout.read().decode(errors="replace") if process.stdout else ""
            _, status, usage = os.wait4(process.pid, 0)
        finally:
            machine.stop(process)
    if status != 0:
        raise machine.Failure(f"This command failed: {' '.join(command)}\n{output[-2000:].strip()}")
    return time.monotonic() - began, usage.ru_maxrss / 1024


def one_round(system: systems.Catamaran, partitions: int, records: int) -> dict[str, tuple[float, float]]:
    folder = system.directory / "backup"
    system.create_topic(TOPIC, partitions, synced=True)
    system.cluster.wait_until_healthy()
    figures = {f"bench {verb}": timed(system.bench_command(verb, TOPIC, records, []))
               for verb in ("produce", "consume")}
    for name in ("backup create --compression none", "backup create"):
        shutil.rmtree(folder, ignore_errors=True)
        figures[name] = timed(system.command(*name.split(), folder))
    figures["backup verify"] = timed(system.command("backup", "verify", folder))
    system.delete_topic(TOPIC)
    figures["backup restore"] = timed(system.command("backup", "restore", folder, "--yes"))
    system.delete_topic(TOPIC)
    return figures


def measure(options: argparse.Namespace) -> None:
    machine.need_space(options.data, 10 * options.megabytes * MIB * (2 * systems.BROKERS + 1))
    report.note(f"Records have {systems.RECORD_BYTES} bytes, in {options.partitions} partitions.")
    report.note(f"A cell has the median of {options.rounds} rounds, and the lowest and highest.")
    report.table(["MiB", "command", "MiB/s", "of its bench", "memory in MiB"])
    with systems.Catamaran(options.build, options.data, kafka=False) as system:
        for size in (options.megabytes, 10 * options.megabytes):
            rates: dict[str, list[float]] = collections.defaultdict(list)
            memory: dict[str, list[float]] = collections.defaultdict(list)
            records = size * MIB // systems.RECORD_BYTES
            for _ in range(options.rounds):
                for name, (seconds, peak) in one_round(system, options.partitions, records).items():
                    rates[name].append(size / seconds)
                    memory[name].append(peak)
            for name, values in rates.items():
                report.row(f"{size:,}", name, report.with_spread(values),
                           report.ratio(values, rates[PEERS[name]]) if name in PEERS else "",
                           report.with_spread(memory[name]))
