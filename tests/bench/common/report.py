"""What a benchmark prints: Markdown tables and notes on standard output, and its progress on standard error."""

import dataclasses
import statistics
import sys
from collections.abc import Iterable, Sequence


@dataclasses.dataclass(frozen=True)
class Contest:
    """One figure of Catamaran and of a peer, in each run of one benchmark. page.py lists those that Catamaran loses."""
    what: str
    peer: str
    ours: list[float]
    theirs: list[float]
    more_is_better: bool = False

    def is_lost(self) -> bool:
        ours, theirs = statistics.median(self.ours), statistics.median(self.theirs)
        return ours < theirs if self.more_is_better else ours > theirs


NOTES: list[str] = []  # run.py prints them below the tables
CONTESTS: list[Contest] = []


def note(text: str) -> None:
    if text not in NOTES:
        NOTES.append(text)


def contest(what: str, peer: str, ours: Iterable[float], theirs: Iterable[float], more_is_better: bool = False) -> None:
    """`what` names the load, the figure and its unit. A system that didn't run has no values."""
    noted = Contest(what, peer, list(ours), list(theirs), more_is_better)
    if noted.ours and noted.theirs:
        CONTESTS.append(noted)


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def row(*cells: str) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


def table(headings: Sequence[str], rows: Iterable[Sequence[str]] = ()) -> None:
    """More rows can follow with row()."""
    print()
    for cells in (headings, ["---"] * len(headings), *rows):
        row(*cells)


def shown(value: float) -> str:
    """Three significant digits."""
    return f"{float(f'{value:.3g}'):,.0f}" if value >= 100 else f"{value:.3g}"


def with_spread(values: list[float]) -> str:
    """The median, and the lowest and highest in parentheses."""
    median = shown(statistics.median(values))
    return median if len(values) == 1 else f"{median} ({shown(min(values))} to {shown(max(values))})"


def ratio(values: list[float], others: list[float]) -> str:
    """The ratio of the medians."""
    return f"{statistics.median(values) / statistics.median(others):.2f}"
