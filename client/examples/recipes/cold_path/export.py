#!/usr/bin/env python3
"""Copies the new records of a topic into Parquet files, each record once, and ends (docs/develop/recipes.md).

    export.py cars ./lake

The files are the only state: PARTITION-FIRST-LAST.parquet has a partition's records from offset FIRST to LAST.
The command line `catamaran` reads the topic, so CATAMARAN_BROKERS and its other variables apply.
"""

import argparse
import fcntl
import json
import os
import pathlib
import subprocess
import sys

import duckdb

# The fields of `consume -o json`. Bytes that aren't UTF-8 are only in the fields that end with _base64.
COLUMNS = {
    "partition": "INTEGER", "offset": "BIGINT", "timestamp_ms": "BIGINT", "headers": "JSON",
    "key": "VARCHAR", "key_base64": "VARCHAR", "value": "VARCHAR", "value_base64": "VARCHAR",
}


def partitions_of(topic: str) -> list[int]:
    description = json.loads(subprocess.check_output(["catamaran", "-q", "topic", "describe", topic, "-o", "json"]))
    return [each["partition"] for each in description["topics"][0]["partitions"]]


def sync(path: pathlib.Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def export(topic: str, partition: int, folder: pathlib.Path) -> None:
    exported = [int(file.stem.split("-")[2]) for file in folder.glob(f"{partition}-*-*.parquet")]
    start = max(exported) + 1 if exported else "start"

    lines, unfinished = folder / "new.json", folder / "new.unfinished"
    lines.unlink(missing_ok=True)  # the `consume` of a killed export might still be writing to that file
    with lines.open("wb") as output:
        subprocess.run(["catamaran", "-q", "consume", topic, f"--partition={partition}", f"--offset={start}:end",
                        "--raw", "--output=json"], stdout=output, check=True)

    records = duckdb.read_json(str(lines), format="newline_delimited", columns=COLUMNS)
    [(count, first, last)] = records.aggregate('count(*), min("offset"), max("offset")').fetchall()
    if count:
        # A file gets its name only when it's complete and on the disk.
        records.write_parquet(str(unfinished), compression="zstd")
        sync(unfinished)
        file = unfinished.rename(folder / f"{partition}-{first}-{last}.parquet")
        sync(folder)
        print(f"{file}: {count} records")
    lines.unlink()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("topic")
    parser.add_argument("folder", type=pathlib.Path, help="for the files of this topic only")
    options = parser.parse_args()

    options.folder.mkdir(parents=True, exist_ok=True)
    try:
        fcntl.flock(os.open(options.folder, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)  # until this process ends
    except BlockingIOError:
        sys.exit(f"Another export is writing to {options.folder}. Run this one again when it has ended.")
    try:
        for partition in partitions_of(options.topic):
            export(options.topic, partition, options.folder)
    except subprocess.CalledProcessError as error:
        sys.exit(error.returncode)  # the command line has printed the reason


if __name__ == "__main__":
    main()
