"""Renews the README's animation and the screenshots: the real program at 120×40, on the demo cluster or etcd.

``python -m tests.readme_pictures [FOLDER [NAME ...]]``, from the repository's folder, takes about three minutes;
without a folder they go to ``.github``. Look at them before you commit them. Nothing is drawn by hand: keys are
pressed, and the program's own screenshot key saves what is on its screen. The animation is its terminal output,
and the report is shown by the Chromium on the PATH.
"""

import base64
import sys
import tempfile
import time
from pathlib import Path

from tests.support.animation import Recording
from tests.support.chromium import chromium
from tests.support.program import run
from tests.support.terminal import TerminalProgram
from tests.support.waiting import wait_for

DEMO = ["--demo", "--demo-ports", "16100,16200,16300", "--rounds", "3"]
SHORT_SUITE = [*DEMO[:3], "--duration", "5", "--reads", "leader"]
LAUNCHED_DRILL = ["drill", "--launch", "etcd", "--rounds", "3"]
PICTURE_KEY = "\x1bOQ"
"""F2, as a terminal sends it."""
ESCAPE = "\x1b"
REPORT_SIZE = {"width": 1200, "height": 1345}


def picture(screen: TerminalProgram, target: Path) -> None:
    """Press the picture's key and move what it saved to ``target``."""
    results = screen.home / "results"
    time.sleep(1.0)  # graphs come from a process of their own
    before = set(results.glob("screen-*.svg"))
    screen.press(PICTURE_KEY)
    (saved,) = wait_for(lambda: set(results.glob("screen-*.svg")) - before, screen.said)
    wait_for(lambda: saved.read_text().rstrip().endswith("</svg>"), "the whole picture")
    target.write_text(saved.read_text(), encoding="utf-8")
    print(target)


def animation(screen: TerminalProgram, target: Path) -> None:
    """Ten writers, a kill of their leader, the election, and its view."""
    recording = Recording(screen, rows=40, columns=120)
    screen.wait_idle()
    screen.press("2")
    screen.wait_shows(" req/s")
    time.sleep(4.0)  # the first frame is what a reader sees who has turned animations off
    recording.record_for(3.0)
    screen.press("k")
    recording.record_until_shown("term 2")
    recording.record_for(3.5)
    screen.press("W")
    recording.record_until_shown("client stall")
    recording.record_for(1.0)
    screen.press("q")
    recording.save(target)
    print(target)


def election_view(screen: TerminalProgram, target: Path) -> None:
    """The election that follows a kill under load."""
    screen.wait_idle()
    screen.press("2")
    screen.wait_shows(" req/s")
    time.sleep(2.0)
    screen.press("k")
    screen.wait_shows("term 2")
    screen.press("W")
    screen.wait_shows("client stall")
    picture(screen, target)
    screen.press("q")
    time.sleep(1.0)


def drill(screen: TerminalProgram, target: Path) -> None:
    """Three rounds of the drill with a killed leader; the picture is of its result, which opens by itself."""
    screen.wait_idle()
    screen.press("e")
    screen.wait_shows("start the drill")  # it asks for fault and rounds
    screen.press("\r")
    rounds = screen.home / "results" / "small-drill.json"
    wait_for(rounds.exists, screen.said, deadline_s=180.0)
    screen.wait_shows("Rounds, in seconds")
    time.sleep(1.0)
    picture(screen, target)
    screen.press(ESCAPE)
    time.sleep(1.0)  # else the next key and this one would be read as one


def launched_drill(screen: TerminalProgram, target: Path) -> None:
    """``drill --launch etcd``, some seconds after its last round has begun."""
    wait_for(lambda: screen.shows("round 3"), screen.said, deadline_s=180.0)
    time.sleep(7.0)
    picture(screen, target)


def slower_suite(home: Path) -> None:
    """The default scenarios, with 10 ms between the nodes."""
    done = run([*SHORT_SUITE, "--headless", "--demo-rtt", "10ms"], home, timeout_s=300.0)
    if done.returncode:
        raise SystemExit(done.stderr)


def comparison(screen: TerminalProgram, target: Path) -> None:
    """The same scenarios without that delay, as `C` compares them with the slower suite."""
    screen.wait_idle()
    screen.press("a")
    runs = screen.home / "results" / "runs"
    wait_for(lambda: len(list(runs.glob("*/*mixed-10u_summary.json"))) == 2, screen.said, deadline_s=180.0)
    time.sleep(3.0)
    screen.press("C")
    screen.wait_shows("by percentile")
    time.sleep(2.0)
    picture(screen, target)
    screen.press(ESCAPE)
    time.sleep(1.0)


def report(home: Path, target: Path) -> None:
    """The top of the HTML report of a run with a kill."""
    arguments = ["--demo", "--demo-ports", "auto", "--headless", "--scenario", "write-10u", "--report", "html"]
    done = run([*arguments, "--faults", "kill leader @5s for 5s"], home, timeout_s=120.0)
    if done.returncode:
        raise SystemExit(done.stderr)
    (page,) = (home / "results").rglob("*.html")
    with chromium(home / "browser") as browser:
        browser.size(**REPORT_SIZE)
        browser.open(page)
        target.write_bytes(base64.b64decode(browser.picture({"x": 0, "y": 0, **REPORT_SIZE})))
    print(target)


SCREENS = {
    "dashboard": animation,
    "election": election_view,
    "drill": drill,
    "launch": launched_drill,
    "compare": comparison,
}


def take_screen(name: str, home: Path, folder: Path) -> None:
    if name == "compare":
        slower_suite(home)
    arguments = {"launch": LAUNCHED_DRILL, "compare": SHORT_SUITE}.get(name, DEMO)
    screen = TerminalProgram(arguments, home)
    suffix = "gif" if name == "dashboard" else "svg"
    try:
        SCREENS[name](screen, folder / f"{name}.{suffix}")
        screen.leave()
    finally:
        screen.end()


def main() -> None:
    """Take the named pictures, or all of them."""
    folder = Path(sys.argv[1] if len(sys.argv) > 1 else ".github")
    for name in sys.argv[2:] or [*SCREENS, "report"]:
        with tempfile.TemporaryDirectory() as home:
            if name == "report":
                report(Path(home), folder / "report.png")
            else:
                take_screen(name, Path(home), folder)


if __name__ == "__main__":
    main()
