"""Which partitions the user of a member knows to be its own, and what it must learn next."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Generic, NamedTuple, TypeVar

Name = tuple[str, int]  # a topic and a partition
Claim = TypeVar("Claim")  # a partition that leaves and comes back has another one


class Rebalance(NamedTuple):
    """`kind` is "assigned", "revoked" or "lost"."""

    kind: str
    partitions: dict[str, list[int]]


def by_topic(names: Iterable[Name]) -> dict[str, list[int]]:
    partitions: dict[str, list[int]] = {}
    for topic, partition in sorted(names):
        partitions.setdefault(topic, []).append(partition)
    return partitions


class Told(Generic[Claim]):
    """Invariant: each partition is reported as assigned, then as revoked or lost, and so on in turn."""

    def __init__(self) -> None:
        self.claims: dict[Name, Claim] = {}
        self._lost: set[Name] = set()  # and not reported yet

    def lose_all_but(self, kept: Mapping[Name, Claim]) -> None:
        self._lost.update(self._missing_in(kept))

    def step_to(self, target: Mapping[Name, Claim]) -> Rebalance | None:
        """The next report on the way to these claims. None if the user knows them."""
        kind = "lost" if self._lost else "revoked"
        gone, self._lost = self._lost or self._missing_in(target), set()
        if gone:
            self.claims = {name: claim for name, claim in self.claims.items() if name not in gone}
            return Rebalance(kind, by_topic(gone))
        new = target.keys() - self.claims.keys()
        self.claims = dict(target)
        return Rebalance("assigned", by_topic(new)) if new else None

    def _missing_in(self, others: Mapping[Name, Claim]) -> set[Name]:
        return {name for name, claim in self.claims.items() if others.get(name) is not claim}
