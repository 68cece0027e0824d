"""A cluster whose clients are far away. relay.go delays the bytes, since not every kernel has netem."""

from __future__ import annotations

import contextlib
import pathlib
from collections.abc import Iterator

import brokers
import loads
import machine
import systems

CLIENT_ROUND_TRIP_MS = 60
BROKER_ROUND_TRIP_MS = 2
ROUND_TRIPS_MS = {"client": CLIENT_ROUND_TRIP_MS, "kafka": CLIENT_ROUND_TRIP_MS,
                  "peer": BROKER_ROUND_TRIP_MS, "replication": BROKER_ROUND_TRIP_MS}  # by listener


class FarCatamaran(systems.Catamaran):
    """Every address that a broker advertises is one of the relay."""

    def __init__(self, build: systems.Build, parent: pathlib.Path) -> None:
        super().__init__(build, parent)
        self._relayed = {(broker, listener): broker.reserve_address()
                         for broker in self.cluster.brokers for listener in ROUND_TRIPS_MS}
        for (broker, listener), address in self._relayed.items():
            broker.flags.append(f"--advertised.{listener}={address}")

    def start(self) -> None:
        relay = machine.ROOT / "build/bench/relay"
        loads.build_go(relay, pathlib.Path(__file__).resolve().with_name("relay.go"))
        self._ask = self.enter_context(loads.asking("The relay", [relay]))
        self._delay(ROUND_TRIPS_MS)
        super().start()

    def advertised(self, broker: brokers.Broker, listener: str) -> str:
        return self._relayed[broker, listener]

    @contextlib.contextmanager
    def preparing(self) -> Iterator[None]:
        self._delay(dict.fromkeys(ROUND_TRIPS_MS, 0))
        yield
        self._delay(ROUND_TRIPS_MS)

    def _delay(self, round_trips_ms: dict[str, int]) -> None:
        for (broker, listener), address in self._relayed.items():
            self._ask(f"{address} {getattr(broker, listener)} {round_trips_ms[listener] * 1000 // 2}")
