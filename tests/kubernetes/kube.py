"""kubectl and helm, for the release `catamaran` in one namespace."""

import json
import pathlib
import subprocess
import time
from collections.abc import Callable
from typing import Any, TypeVar

WAIT_SECONDS_MAX = 240
POLL_SECONDS = 1

T = TypeVar("T")


class CommandFailed(AssertionError):
    pass


def wait_for(what: str, condition: Callable[[], T]) -> T:
    """Returns the first result of condition() that is true. It polls slowly, since most conditions start kubectl."""
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {WAIT_SECONDS_MAX} s for {what}")
        time.sleep(POLL_SECONDS)
    return result


class Namespace:
    def __init__(self, name: str) -> None:
        self.name = name

    def kubectl(self, *words: object) -> str:
        return self._run("kubectl", *words)

    def get(self, *words: str) -> Any:
        return json.loads(self.kubectl("get", "--output=json", *words))

    def helm(self, *words: object) -> str:
        return self._run("helm", *words)

    def deploy(self, verb: str, chart: pathlib.Path, values: dict[str, Any], *flags: str) -> str:
        return self._run("helm", verb, "catamaran", chart, "--values=-", *flags, stdin=json.dumps(values))

    def catamaran(self, *words: object) -> str:
        """The command line, in a broker's pod."""
        return self.kubectl("exec", "catamaran-2", "--", "catamaran", *words)

    def await_rollout(self) -> None:
        self.kubectl("rollout", "status", "statefulset/catamaran", f"--timeout={WAIT_SECONDS_MAX}s")

    def in_service(self) -> set[str]:
        """The pods to which the Service for clients leads."""
        slices = self.get("endpointslices", "--selector=kubernetes.io/service-name=catamaran")["items"]
        return {endpoint["targetRef"]["name"] for each in slices for endpoint in each["endpoints"] or []
                if endpoint["conditions"]["ready"]}

    def says(self, words: str) -> bool:
        """Whether an event of the StatefulSet has these words."""
        return words in self.kubectl("events", "--for=statefulset/catamaran")

    def _run(self, program: str, *words: object, stdin: str = "") -> str:
        command = [program, f"--namespace={self.name}", *map(str, words)]
        done = subprocess.run(command, input=stdin, capture_output=True, text=True, check=False,
                              timeout=2 * WAIT_SECONDS_MAX)
        if done.returncode != 0:
            raise CommandFailed(f"{' '.join(command)}:\n{done.stdout}{done.stderr}")
        return done.stdout
