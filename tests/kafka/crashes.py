"""Kills an application or a broker while the application has an open transaction."""

import signal
import time
from collections.abc import Callable
from typing import Any

LOOK_SECONDS = 1


def freeze_in_transaction(cluster: Any, application: Any, prefix: str, feed: Callable[[], None]) -> Any:
    """Calls feed() until the application is stopped with an open transaction whose id has this prefix. Returns it."""

    def find_open() -> Any:
        return next((each for each in cluster.ask("transaction", "list")["transactions"]
                     if each["id"].startswith(prefix) and each["state"] == "open"), None)

    def attempt() -> Any:
        feed()
        # The transaction opens a moment after the application has got its input.
        deadline = time.monotonic() + LOOK_SECONDS
        while not find_open():
            if time.monotonic() > deadline:
                return None
        application.popen.send_signal(signal.SIGSTOP)
        if not (transaction := find_open()):
            application.popen.send_signal(signal.SIGCONT)
        return transaction

    return application.wait_for("an open transaction", attempt)


def kill_coordinator(cluster: Any, application: Any, prefix: str, feed: Callable[[], None]) -> None:
    """The broker stays down."""
    transaction = freeze_in_transaction(cluster, application, prefix, feed)
    cluster.brokers[transaction["coordinator_broker_id"] - 1].kill()
    application.popen.send_signal(signal.SIGCONT)


def kill_application(cluster: Any, application: Any, prefix: str, feed: Callable[[], None]) -> None:
    freeze_in_transaction(cluster, application, prefix, feed)
    application.kill()
