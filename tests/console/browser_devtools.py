"""A headless Chromium, controlled by its DevTools protocol over two pipes. It ends when they are closed."""

import json
import os
import pathlib
import select
import shutil
import subprocess
import sys
from collections.abc import Callable
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers

# A name that leads to this machine, as after DNS rebinding. No other name is resolved.
FOREIGN_HOST = "foreign.test"
FLAGS = [
    "--headless", "--remote-debugging-pipe", "--no-first-run", "--no-proxy-server", "--lang=en-US", "--disable-gpu",
    "--disable-background-networking", "--disable-component-update", "--disable-dev-shm-usage", "--hide-scrollbars",
    f"--host-resolver-rules=MAP {FOREIGN_HOST} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
    *(["--no-sandbox"] if os.geteuid() == 0 else []),
]


class DevToolsError(AssertionError):
    pass


class Chromium(brokers.Workspace):
    def start(self) -> None:
        assert shutil.which("chromium"), "chromium isn't installed. Run deploy/install-deps.sh test"
        self.listeners: dict[str, Callable[[str, Any], None]] = {}  # by the session of their tab
        self._last_id = 0
        self._received = b""
        self._log = self.directory / "log"
        # Chromium reads commands from descriptor 3, and writes to descriptor 4.
        command = ["sh", "-c", 'exec chromium "$@" 3<&0 4>&1 </dev/null >&2', "sh", *FLAGS,
                   f"--user-data-dir={self.directory}/profile"]
        self._process = self.enter_context(subprocess.Popen(
            brokers.tied(command), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=self.enter_context(self._log.open("wb")), env={**brokers.environment(), "TZ": "UTC"}))
        self.callback(self._send, "Browser.close", "", {})

    def call(self, method: str, session: str = "", **params: object) -> Any:
        """Returns the result. Events that arrive before it go to the listeners."""
        self._send(method, session, params)
        while (message := self._receive()).get("id") != self._last_id:
            if "method" in message and (listener := self.listeners.get(message.get("sessionId"))):
                listener(message["method"], message["params"])
        if "error" in message:
            raise DevToolsError(f"{method}: {message['error']['message']}")
        return message["result"]

    def _send(self, method: str, session: str, params: object) -> None:
        assert self._process.stdin
        self._last_id += 1
        message = {"id": self._last_id, "method": method, "params": params}
        self._process.stdin.write(json.dumps({**message, "sessionId": session} if session else message).encode())
        self._process.stdin.write(b"\0")
        self._process.stdin.flush()

    def _receive(self) -> Any:
        assert self._process.stdout
        pipe = self._process.stdout.fileno()
        while b"\0" not in self._received:
            is_ready = select.select([pipe], [], [], brokers.WAIT_SECONDS_MAX)[0]
            data = os.read(pipe, 1 << 20) if is_ready else b""
            assert data, f"Chromium doesn't answer:\n{self._log.read_text(errors='replace')[-2000:]}"
            self._received += data
        message, self._received = self._received.split(b"\0", 1)
        return json.loads(message)
