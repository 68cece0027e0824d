"""Turns Python's values into the texts of a topic's or a queue's settings."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Mapping
from datetime import timedelta
from fractions import Fraction
from typing import Any, Union

Seconds = Union[float, timedelta]
Setting = Union[str, int, float, bool, timedelta, Iterable[Union[str, int, timedelta]]]

_MILLISECONDS = {"ms": 1, "s": 1_000, "m": 60_000, "h": 3_600_000, "d": 86_400_000, "w": 604_800_000}
_BYTES = {"b": 1} | {
    letter + ending: base**power
    for power, letter in enumerate("kmgt", 1)
    for ending, base in (("", 1024), ("i", 1024), ("ib", 1024), ("b", 1000))
}
# Without three decimals, since 1.500 also means 1500.
_QUANTITY = r"([0-9]+(?:\.[0-9]{1,2})?)([A-Za-z]+)"


def to_configs(configs: Mapping[str, Setting] | None) -> dict[str, str]:
    return {name: _to_text(name, value) for name, value in (configs or {}).items()}


def to_duration(name: str, value: Any) -> timedelta:
    if isinstance(value, bool) or not isinstance(value, (int, float, timedelta)):
        raise TypeError(f"{name} {value!r} isn't a valid duration: use a number of seconds or a timedelta")
    seconds = value.total_seconds() if isinstance(value, timedelta) else value
    if not 0 <= seconds < math.inf:
        raise ValueError(f"{name} {value!r} isn't a valid duration: use 0 or more seconds")
    return timedelta(seconds=seconds)


def _without_unit(name: str, text: str) -> str:
    """The number for "7d" or "1GB", with the units of the command line. The broker judges any other text."""
    if name == "share.retry.backoff.ms" and "," in text:
        return ",".join(_without_unit(name, one.strip()) for one in text.split(","))
    if name.endswith((".ms", "_ms")) and re.fullmatch(f"(?:{_QUANTITY})+", text):
        units = _MILLISECONDS
    elif ("bytes" in name or name.endswith(".throttled.rate")) and re.fullmatch(_QUANTITY, text):
        units = _BYTES
    else:
        return text
    total = Fraction(0)
    for number, unit in re.findall(_QUANTITY, text):
        # M could be a month.
        if unit.lower() not in units or (unit == "M" and units is _MILLISECONDS):
            return text
        total += Fraction(number) * units[unit.lower()]
    return str(total) if total.denominator == 1 else text


def _to_text(name: str, value: object) -> str:
    if isinstance(value, str):
        return _without_unit(name, value)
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
