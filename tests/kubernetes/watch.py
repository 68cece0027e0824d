"""Sees each change of a namespace's pods: which brokers are away together, and how long a new pod takes to be ready."""

import datetime
import json
import subprocess
import threading
from typing import Any


class Watch:
    """A broker counts once it has been ready. It is away while its pod is missing, terminating or not ready."""

    def __init__(self, namespace: str) -> None:
        self.ready: dict[str, str] = {}  # the uid of each ready pod
        self.away_together: list[list[str]] = []
        self.start_seconds: list[int] = []  # of replaced brokers. Kubernetes reports whole seconds
        self._last_ready: dict[str, str] = {}
        self._lock = threading.Lock()
        self._process = subprocess.Popen(["kubectl", "get", f"--raw=/api/v1/namespaces/{namespace}/pods?watch=true"],
                                         stdout=subprocess.PIPE, text=True)
        self._thread = threading.Thread(target=self._follow)
        self._thread.start()

    def forget(self, name: str) -> None:
        """For a broker that was removed from the cluster, and isn't ready any more."""
        with self._lock:
            del self._last_ready[name]

    def close(self) -> None:
        has_seen_all = self._thread.is_alive()
        with self._process:
            self._process.kill()
            self._thread.join()
        if not has_seen_all:
            raise AssertionError("the watch of the pods ended early")

    def _follow(self) -> None:
        assert self._process.stdout
        for line in self._process.stdout:
            if line.endswith("\n"):
                with self._lock:
                    self._take(json.loads(line)["object"])

    def _take(self, pod: Any) -> None:
        name, uid = pod["metadata"]["name"], pod["metadata"]["uid"]
        since = [each["lastTransitionTime"] for each in pod["status"].get("conditions", [])
                 if (each["type"], each["status"]) == ("Ready", "True")]
        if since and "deletionTimestamp" not in pod["metadata"]:
            if self._last_ready.get(name, uid) != uid:
                started = pod["status"]["containerStatuses"][0]["state"]["running"]["startedAt"]
                took = datetime.datetime.fromisoformat(since[0]) - datetime.datetime.fromisoformat(started)
                self.start_seconds.append(int(took.total_seconds()))
            self.ready[name] = self._last_ready[name] = uid
        elif self.ready.pop(name, None) and len(away := self._last_ready.keys() - self.ready.keys()) > 1:
            self.away_together.append(sorted(away))
