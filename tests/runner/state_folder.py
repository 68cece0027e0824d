"""A folder in which a long run keeps its results, so that it can continue after a kill or a power loss."""

import fcntl
import json
import os
import pathlib
import sys
from typing import Any


def lock(folder: pathlib.Path) -> None:
    """Creates the folder, and reserves it until this process ends. Exits if another process has it."""
    folder.mkdir(parents=True, exist_ok=True)
    sync(folder.parent)
    try:
        fcntl.flock(os.open(folder, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit(f"Another run is using {folder}. Wait for its end, or add --table to see its results.")


def sync(path: pathlib.Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def write(file: pathlib.Path, text: str) -> None:
    """After a crash, the file has its old text or all of the new one."""
    draft = file.with_name(file.name + ".new")
    draft.write_text(text, encoding="utf-8")
    sync(draft)
    draft.replace(file)
    sync(file.parent)


def store(file: pathlib.Path, value: Any) -> None:
    write(file, json.dumps(value) + "\n")


def load(file: pathlib.Path) -> Any:
    """None if nothing was stored."""
    return json.loads(file.read_text(encoding="utf-8")) if file.exists() else None
