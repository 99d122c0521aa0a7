"""Diagnose recorded elections with and without their logs, and count how often the true cause stands alone.

    python -m tests.benchmarks.election_causes.scoreboard                    the recordings in tests/data
    python -m tests.benchmarks.election_causes.scoreboard FOLDER... [--save] those that `record` made

A recording counts with its first election or, without one, its first stall or write downtime. Each cause has the same
weight. The exit code is 1 if any diagnosis, also of a further election, lacks the true cause and is not `unknown`.
"""

import argparse
import json
import lzma
import sys
from pathlib import Path

import msgspec

from confman_tui.results.timeline.cluster_events import EvidenceRecorded
from confman_tui.storage.files.event_lines import LineDecoder
from confman_tui.storage.migrations.event_logs import UpgradedEventLines
from tests.support.scoreboard import SAVED, Outcome, Recording, saved_recordings, table

_POLLED_BEFORE_S = 1.5
"""An election's origin is the leader's last poll, which is a little older than the cause."""


def read_recording(folder: Path) -> Recording:
    """Take the losses that the cause brought about, and not those that its undoing did."""
    truth = json.loads((folder / "truth.json").read_text())
    (path,) = folder.glob("results/runs/*/events.ndjson.gz")
    by_origin = {
        event.evidence.loss.origin: event.evidence
        for _, event in UpgradedEventLines(path, LineDecoder([EvidenceRecorded]))
    }
    began, *_, undone, ended = [step["time"] for step in truth["steps"][:1] + truth["steps"]]
    since = [by_origin[origin] for origin in sorted(by_origin) if origin > began - _POLLED_BEFORE_S]
    until = ended if truth["cause"] == "transfer" else undone - _POLLED_BEFORE_S
    losses = since[:1] + [evidence for evidence in since[1:] if evidence.loss.origin < until]
    losses.sort(key=lambda evidence: evidence.loss.is_stall or evidence.loss.is_downtime)
    name = f"{folder.name} ({truth['version']}, {truth['settings']})"
    cause = truth["cause"]
    return Recording(name, cause, truth.get("cause_without_logs", cause), truth["node"], tuple(losses))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folders", nargs="*", type=Path, metavar="FOLDER")
    parser.add_argument("--save", action="store_true", help="replace the recordings in tests/data with these")
    arguments = parser.parse_args()
    truths = [truth for folder in arguments.folders for truth in sorted(folder.glob("[!.]*/truth.json"))]
    found = [read_recording(truth.parent) for truth in truths] if arguments.folders else saved_recordings()
    recordings = [recording for recording in found if recording.losses]
    if not recordings:
        parser.error("there are no recordings of an election or of write downtime")
    is_wrong = False
    for recording in found:
        with_logs, without = (list(recording.outcomes(with_logs=with_logs)) for with_logs in (True, False))
        is_wrong |= Outcome.WRONG in with_logs + without
        if not recording.losses:
            print(f"{recording.name}: left out, since it has neither an election nor write downtime")
        elif {*with_logs, *without} != {Outcome.ALONE}:
            print(f"{recording.name}: {', '.join(with_logs)}; without logs: {', '.join(without)}")
    print(table(recordings))
    if arguments.save:
        SAVED.write_bytes(lzma.compress(msgspec.json.encode(recordings), preset=9))
    return int(is_wrong)


if __name__ == "__main__":
    sys.exit(main())
