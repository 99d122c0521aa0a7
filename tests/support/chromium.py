"""A headless Chromium driven by its own protocol over two pipes (``--remote-debugging-pipe``): no driver, no package.

https://chromedevtools.github.io/devtools-protocol/: messages are JSON, each ended by a NUL.
"""

import json
import os
import select
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

NAMES = ("chromium", "chromium-browser", "google-chrome", "google-chrome-stable")
_WITHIN_S = 120.0
"""A first start may take long on a busy machine."""
_STARTER = """import fcntl, os, sys
read, write = (fcntl.fcntl(int(text), fcntl.F_DUPFD, 10) for text in sys.argv[1:3])
os.dup2(read, 3)
os.dup2(write, 4)
os.execv(sys.argv[3], sys.argv[3:])
"""
"""It reads from descriptor 3 and writes to 4."""
_COLOURS = """(async () => {
  const image = await createImageBitmap(await (await fetch("data:image/png;base64,%s")).blob());
  const canvas = new OffscreenCanvas(image.width, image.height), context = canvas.getContext("2d");
  context.drawImage(image, 0, 0);
  const data = context.getImageData(0, 0, image.width, image.height).data, seen = new Set();
  let black = 0;
  for (let i = 0; i < data.length; i += 4) {
    seen.add(data[i] << 16 | data[i + 1] << 8 | data[i + 2]);
    black += data[i] + data[i + 1] + data[i + 2] < 60;
  }
  return [seen.size, 4 * black / data.length];
})()"""


def program() -> str | None:
    """The Chromium on the PATH; None where there is none."""
    return next((found for name in NAMES if (found := shutil.which(name)) is not None), None)


class Chromium:
    """One browser with one page, and all that it said."""

    def __init__(self, process: subprocess.Popen[bytes], read: int, write: int) -> None:
        self._process, self._read, self._write = process, read, write
        self._rest = b""
        self._number = 0
        self.events: list[dict[str, Any]] = []
        """In order, of all pages."""
        self.session = self._new_page()
        self._empty = ""
        """Another page, which counts colours."""

    def _new_page(self) -> str:
        target = self.call("Target.createTarget", {"url": "about:blank"}, session=None)["targetId"]
        attached = self.call("Target.attachToTarget", {"targetId": target, "flatten": True}, session=None)
        session = str(attached["sessionId"])
        for domain in ("Page", "Network", "Log", "Runtime"):
            self.call(f"{domain}.enable", session=session)
        return session

    def call(self, method: str, params: dict[str, Any] | None = None, session: str | None = "") -> Any:
        """Send a command and wait for its result; ``session``: the page's own, None: the browser."""
        self._number += 1
        message: dict[str, Any] = {"id": self._number, "method": method, "params": params or {}}
        if session is not None:
            message["sessionId"] = session or self.session
        os.write(self._write, json.dumps(message).encode() + b"\0")
        answer = self._ends_at(lambda one: one.get("id") == self._number)
        assert "error" not in answer, answer
        return answer["result"]

    def _ends_at(self, wanted: Callable[[dict[str, Any]], bool]) -> dict[str, Any]:
        deadline = time.monotonic() + _WITHIN_S
        while True:
            *whole, self._rest = self._rest.split(b"\0")
            for index, text in enumerate(whole):
                message: dict[str, Any] = json.loads(text)
                if "method" in message:
                    self.events.append(message)
                if wanted(message):
                    self._rest = b"\0".join([*whole[index + 1 :], self._rest])
                    return message
            assert select.select([self._read], [], [], max(0.0, deadline - time.monotonic()))[0], "no answer"
            more = os.read(self._read, 1 << 20)
            assert more, "the browser is gone"
            self._rest += more

    def open(self, path: Path) -> None:
        """Load a file and wait until it is there."""
        self.call("Page.navigate", {"url": path.as_uri()})
        self._ends_at(lambda one: one.get("method") == "Page.loadEventFired")

    def evaluate(self, expression: str, session: str = "") -> Any:
        """The value of an expression in the page, or of its promise."""
        params = {"expression": expression, "returnByValue": True, "awaitPromise": True}
        result = self.call("Runtime.evaluate", params, session=session)
        assert "exceptionDetails" not in result, result
        return result["result"].get("value")

    def colour_scheme(self, name: str) -> None:
        """``light`` or ``dark``, as the system would say it."""
        self.call("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": name}]})

    def size(self, width: int, height: int) -> None:
        """The window's size."""
        params = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
        self.call("Emulation.setDeviceMetricsOverride", params)

    def picture(self, clip: dict[str, float] | None = None) -> str:
        """A PNG in base64, of the whole page or of a part of it."""
        # the empty page may have come to the front, and a page behind it is not drawn
        self.call("Page.bringToFront")
        params: dict[str, Any] = {"format": "png", "captureBeyondViewport": True}
        return str(
            self.call("Page.captureScreenshot", {**params, **({"clip": {**clip, "scale": 1}} if clip else {})})["data"]
        )

    def mouse(self, kind: str, x: float, y: float) -> None:
        """``mouseMoved``, ``mousePressed`` or ``mouseReleased``, at a place in the window."""
        button = {"button": "left", "clickCount": 1} if kind != "mouseMoved" else {}
        self.call("Input.dispatchMouseEvent", {"type": kind, "x": x, "y": y, **button})

    def colours(self, png: str) -> tuple[int, float]:
        """How many colours a picture has and which share of it is black, counted by the browser in an empty page."""
        self._empty = self._empty or self._new_page()
        count, black = self.evaluate(_COLOURS % png, session=self._empty)
        return count, black

    def requests(self) -> list[str]:
        """The address of each request that left the page."""
        return [event["params"]["request"]["url"] for event in self._selection("Network.requestWillBeSent")]

    def complaints(self) -> list[str]:
        """Errors and messages of the console, and exceptions."""
        texts = [event["params"]["entry"]["text"] for event in self._selection("Log.entryAdded")]
        texts += [str(event["params"]["args"]) for event in self._selection("Runtime.consoleAPICalled")]
        return texts + [
            str(event["params"]["exceptionDetails"]) for event in self._selection("Runtime.exceptionThrown")
        ]

    def _selection(self, method: str) -> list[dict[str, Any]]:
        return [one for one in self.events if one["method"] == method and one.get("sessionId") == self.session]


@contextmanager
def chromium(folder: Path) -> Iterator[Chromium]:
    """A browser with a profile of its own in that folder, until the block ends."""
    found = program()
    assert found is not None
    (theirs_in, ours_out), (ours_in, theirs_out) = os.pipe(), os.pipe()
    flags = ["--headless=new", "--no-sandbox", "--disable-gpu", "--no-first-run", "--disable-background-networking"]
    flags += ["--disable-renderer-backgrounding", "--disable-backgrounding-occluded-windows"]
    flags += ["--remote-debugging-pipe", "--hide-scrollbars", f"--user-data-dir={folder}"]
    command = [sys.executable, "-c", _STARTER, str(theirs_in), str(theirs_out), found, *flags]
    process = subprocess.Popen(
        command, pass_fds=(theirs_in, theirs_out), stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    )
    for descriptor in (theirs_in, theirs_out):
        os.close(descriptor)
    try:
        yield Chromium(process, ours_in, ours_out)
    finally:
        for descriptor in (ours_in, ours_out):
            os.close(descriptor)
        process.terminate()
        try:
            process.wait(30)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
