"""A browser tab that a test uses as a person would. Every step waits until it is possible.

    with Tab(chromium, "http://127.0.0.1:7404") as tab:
        tab.open("topics")
        tab.click("Create topic")
        tab.fill("Name", "cars")

At its end, a tab fails for any error in the browser's log, which includes violations of the content policy and failed
requests, and for any request to another origin.
"""

import base64
import contextlib
import functools
import json
import pathlib
import re
import subprocess
import sys
from collections.abc import Callable
from typing import Any, Self, TypeVar

from browser_devtools import Chromium, DevToolsError

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers

ROOT = pathlib.Path(__file__).resolve().parents[2]
KEY_CODES = {"Tab": 9, "Enter": 13, "Escape": 27, "ArrowDown": 40}
CONTROL = 2

T = TypeVar("T")


@functools.cache
def axe_source() -> str:
    subprocess.run([ROOT / "tests/tools/fetch.sh", "typescript"], check=True)
    return (ROOT / "build/tools/typescript/node_modules/axe-core/axe.min.js").read_text(encoding="utf-8")


class Tab:
    """Has its own cookies and storage."""

    def __init__(self, chromium: Chromium, origin: str) -> None:
        self.origin = origin
        self.errors: list[str] = []
        self.running: dict[str, str] = {}  # the URLs of unfinished requests, by their ids
        self._expected: list[str] = []
        self._chromium = chromium
        self._context = chromium.call("Target.createBrowserContext")["browserContextId"]
        target = chromium.call("Target.createTarget", url="about:blank", browserContextId=self._context)
        self._session = chromium.call("Target.attachToTarget", flatten=True, **target)["sessionId"]
        chromium.listeners[self._session] = self._on_event
        for domain in ("Log", "Network", "Page", "Runtime"):
            self.call(f"{domain}.enable")
        self.call("Page.addScriptToEvaluateOnNewDocument",
                  source=pathlib.Path(__file__).with_name("browser_page.js").read_text(encoding="utf-8"))
        self.call("Emulation.setFocusEmulationEnabled", enabled=True)
        self.resize(1360, 850)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._chromium.call("Target.disposeBrowserContext", browserContextId=self._context)
        del self._chromium.listeners[self._session]
        errors = [error for error in self.errors if not any(re.search(each, error) for each in self._expected)]
        assert not errors, "the browser reported:\n" + "\n".join(errors)

    def _on_event(self, name: str, event: Any) -> None:
        if name == "Log.entryAdded" and event["entry"]["level"] == "error":
            self.errors.append(f"{event['entry'].get('url', '')}: {event['entry']['text']}")
        elif name == "Runtime.exceptionThrown" or (name == "Runtime.consoleAPICalled" and event["type"] == "error"):
            self.errors.append(json.dumps(event))
        elif name == "Network.requestWillBeSent":
            url = self.running[event["requestId"]] = event["request"]["url"]
            if not url.startswith((f"{self.origin}/", "data:")):
                self.errors.append(f"{url}: a request to another origin")
        elif name in ("Network.loadingFinished", "Network.loadingFailed"):
            self.running.pop(event["requestId"], None)

    def expect_errors(self, pattern: str) -> None:
        """For failures that the test provokes. The pattern is searched in "URL: message"."""
        self._expected.append(pattern)

    def call(self, method: str, **params: object) -> Any:
        return self._chromium.call(method, self._session, **params)

    def evaluate(self, expression: str) -> Any:
        answer = self.call("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)
        if "exceptionDetails" in answer:
            raise DevToolsError(answer["exceptionDetails"]["exception"]["description"])
        return answer["result"].get("value")

    def wait_for(self, what: str, condition: Callable[[], T]) -> T:
        def attempt() -> T | None:
            with contextlib.suppress(DevToolsError):  # a document is being replaced
                return condition()
            return None

        result = brokers.wait_for(lambda: f"{what}. The page shows:\n{self.text()}\nErrors: {self.errors}", attempt)
        assert result is not None
        return result

    def _do(self, action: str, *arguments: object) -> None:
        script = f"user.{action}(...{json.dumps(arguments)})"
        self.wait_for(script, lambda: self.evaluate(script))

    # ---- acting ----

    def open(self, place: str) -> None:
        """Goes to a place in the console, such as "topics/cars?q=7"."""
        self.call("Page.navigate", url=f"{self.origin}/#/{place}")

    def click(self, name: str) -> None:
        self._do("click", name)

    def fill(self, label: str, text: str) -> None:
        self._do("select", label)
        self.call("Input.insertText", text=text)

    def choose(self, label: str, option: str) -> None:
        self._do("choose", label, option)

    def press(self, key: str, modifiers: int = 0) -> None:
        stroke = {"key": key, "modifiers": modifiers, "windowsVirtualKeyCode": KEY_CODES.get(key, 0)}
        self.call("Input.dispatchKeyEvent", type="keyDown", text="\r" if key == "Enter" else "", **stroke)
        self.call("Input.dispatchKeyEvent", type="keyUp", **stroke)

    def resize(self, width: int, height: int, scale: float = 1) -> None:
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=scale,
                  mobile=False)

    def use_system_theme(self, theme: str) -> None:
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": theme}])
        self.wait_for(theme, lambda: self.evaluate("document.documentElement.style.colorScheme") == theme)

    def hold_requests(self, pattern: str) -> None:
        """From now on, a request whose path matches the pattern waits, as if the broker hung."""
        self.evaluate(f"user.hold({json.dumps(pattern)})")

    def release_requests(self) -> None:
        self.evaluate("user.release()")

    def change_answers(self, statement: str) -> None:
        """Runs the JavaScript on each later `answer`. For states in which a test can't hold a broker."""
        self.evaluate(f"user.changeAnswers((answer) => {{ {statement} }})")

    # ---- looking ----

    def value(self, label: str) -> str:
        return str(self.evaluate(f"user.control({json.dumps(label)}).value"))

    def dialog_text(self) -> str:
        return str(self.evaluate("user.scope().innerText"))

    def text(self) -> str:
        return str(self.evaluate("document.body?.innerText"))

    def place(self) -> str:
        return str(self.evaluate("location.hash")).removeprefix("#/")

    def see(self, *texts: str) -> None:
        self.wait_for(str(texts), lambda: all(map(self.text().__contains__, texts)))

    def see_no(self, text: str) -> None:
        self.wait_for(f"the end of {text!r}", lambda: text not in self.text())

    def rows(self, table: str) -> Any:
        return self.evaluate(f"user.rows({json.dumps(table)})")

    def see_column(self, table: str, column: int, cells: list[str]) -> None:
        self.wait_for(f"{cells} in {table}", lambda: [row[column] for row in self.rows(table)] == cells)

    def command(self) -> str:
        """The last command that the page or its dialog shows."""
        return str(self.wait_for("a command", lambda: self.evaluate("user.visible('pre').at(-1).innerText")))

    def wait_until_loaded(self) -> None:
        self.wait_for("its data", lambda: self.evaluate("!!document.querySelector('h1') && "
                                                        "!document.querySelector('.loading')"))

    def accessibility_problems(self, only: str = "") -> list[str]:
        """What axe rates as serious or critical, by all its rules or by one."""
        if not self.evaluate("'axe' in window"):
            self.evaluate(axe_source())
        options = {"resultTypes": ["violations"], "preload": False, **({"runOnly": [only]} if only else {})}
        return [f"{violation['id']}: {node['html']}: {node['failureSummary']}"
                for violation in self.evaluate(f"axe.run({json.dumps(options)}).then((all) => all.violations)")
                if violation["impact"] in ("serious", "critical") for node in violation["nodes"]]

    def screenshot(self, file: pathlib.Path) -> None:
        file.write_bytes(base64.b64decode(self.call("Page.captureScreenshot")["data"]))
