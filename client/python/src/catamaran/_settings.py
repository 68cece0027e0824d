"""Turns Python's values into the texts of a topic's or a queue's settings."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import Any, Union

Seconds = Union[float, timedelta]
Setting = Union[str, int, float, bool, timedelta, Iterable[Union[str, int, timedelta]]]


def to_configs(configs: Mapping[str, Setting] | None) -> dict[str, str]:
    return {name: _to_text(name, value) for name, value in (configs or {}).items()}


def to_duration(name: str, value: Any) -> timedelta:
    if isinstance(value, bool) or not isinstance(value, (int, float, timedelta)):
        raise TypeError(f"{name} {value!r} isn't a valid duration: use a number of seconds or a timedelta")
    seconds = value.total_seconds() if isinstance(value, timedelta) else value
    if not 0 <= seconds < math.inf:
        raise ValueError(f"{name} {value!r} isn't a valid duration: use 0 or more seconds")
    return timedelta(seconds=seconds)


def _to_text(name: str, value: object) -> str:
    if isinstance(value, str):
        return value
    if isinstance(value, bytes):
        return value.decode()
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, (int, float)):
        return str(int(value) if value % 1 == 0 else value)  # 1e9 is meant as a whole number
    if isinstance(value, timedelta) and name.endswith(".ms"):
        return str(round(value / timedelta(milliseconds=1)))
    if isinstance(value, Iterable) and not isinstance(value, Mapping):
        return ",".join(_to_text(name, one) for one in value)
    raise TypeError(
        f"{value!r} isn't a valid value of {name}: use a string, a number, a bool, a list, "
        "or a timedelta for a setting that ends with .ms"
    )
