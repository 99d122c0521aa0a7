"""The events that a drill took from its nodes' real logs."""

import json
from pathlib import Path


def assert_the_win_comes_from_the_log(results: Path) -> None:
    """The last round has its winner's campaign and win, and the line of the win is saved."""
    drill = json.loads((results / "small-drill.json").read_text())
    logged = [event for event in drill["rounds"][-1]["election"]["events"] if event["source"] == "log"]
    win = next(event for event in logged if event["kind"] == "win")
    earlier = [(event["kind"], event["node"], event["term"]) for event in logged[: logged.index(win)]]
    assert ("campaign", win["node"], win["term"]) in earlier
    (saved_log,) = results.glob("runs/*/nodes.log")
    assert win["line"] in saved_log.read_text()
