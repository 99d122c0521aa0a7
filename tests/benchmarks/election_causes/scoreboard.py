"""Diagnose recorded elections with and without their logs, and count how often the true cause stands alone.

    python -m tests.benchmarks.election_causes.scoreboard                    the recordings in tests/data
    python -m tests.benchmarks.election_causes.scoreboard FOLDER... [--save] those that `record` made

A recording counts with its first election or, without one, its first stall or write downtime. Each cause has the same
weight. The exit code is 1 if any diagnosis, also of a further election, lacks the true cause and is not `unknown`.
"""

from __future__ import annotations

import argparse
import json
import lzma
import sys
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from pathlib import Path
from statistics import fmean

import msgspec

from confman_tui.elections.diagnosis.first_signs import diagnose
from confman_tui.elections.evidence.recorded import RecordedEvidence
from confman_tui.results.timeline.cluster_events import EvidenceRecorded
from confman_tui.storage.files.event_lines import EventLines, LineDecoder

SAVED = Path(__file__).parents[2] / "data" / "election-causes.json.xz"
_POLLED_BEFORE_S = 1.5
"""An election's origin is the leader's last poll, which is a little older than the cause."""


class Outcome(StrEnum):
    ALONE = "alone"
    LISTED = "in a list"
    UNKNOWN = "unknown"
    WRONG = "wrong"


@dataclass(frozen=True)
class Recording:
    name: str
    cause: str
    cause_without_logs: str
    node: str | None
    losses: tuple[RecordedEvidence, ...]
    """The one that is scored comes first."""

    def outcomes(self, *, with_logs: bool) -> Iterator[Outcome]:
        true = {self.cause} if with_logs else {self.cause, self.cause_without_logs}
        for evidence in self.losses:
            diagnosis = diagnose(evidence if with_logs else replace(evidence, logged=()))
            blames_another = evidence is self.losses[0] and diagnosis.node not in (None, self.node)
            if diagnosis.is_unknown:
                yield Outcome.UNKNOWN
            elif true.isdisjoint(diagnosis.causes) or (diagnosis.only_cause and blames_another):
                yield Outcome.WRONG
            else:
                yield Outcome.ALONE if diagnosis.only_cause else Outcome.LISTED


def read_recording(folder: Path) -> Recording:
    """Take the losses that the cause brought about, and not those that its undoing did."""
    truth = json.loads((folder / "truth.json").read_text())
    (path,) = folder.glob("results/runs/*/events.ndjson.gz")
    by_origin = {
        event.evidence.loss.origin: event.evidence for _, event in EventLines(path, LineDecoder([EvidenceRecorded]))
    }
    began, *_, undone, ended = [step["time"] for step in truth["steps"][:1] + truth["steps"]]
    since = [by_origin[origin] for origin in sorted(by_origin) if origin > began - _POLLED_BEFORE_S]
    until = ended if truth["cause"] == "transfer" else undone - _POLLED_BEFORE_S
    losses = since[:1] + [evidence for evidence in since[1:] if evidence.loss.origin < until]
    losses.sort(key=lambda evidence: evidence.loss.is_stall or evidence.loss.is_downtime)
    name = f"{folder.name} ({truth['version']}, {truth['settings']})"
    cause = truth["cause"]
    return Recording(name, cause, truth.get("cause_without_logs", cause), truth["node"], tuple(losses))


def saved_recordings() -> list[Recording]:
    return msgspec.json.decode(lzma.decompress(SAVED.read_bytes()), type=list[Recording])


def shares(recordings: Sequence[Recording], *, with_logs: bool) -> dict[Outcome, float]:
    by_cause = defaultdict(list)
    for recording in recordings:
        by_cause[recording.cause].append(next(recording.outcomes(with_logs=with_logs)))
    return {outcome: fmean(found.count(outcome) / len(found) for found in by_cause.values()) for outcome in Outcome}


def table(recordings: Sequence[Recording]) -> str:
    rows = [f"| {len(recordings)} recordings | {' | '.join(Outcome)} |", "|---" * (len(Outcome) + 1) + "|"]
    for label, with_logs in (("with logs", True), ("without logs", False)):
        cells = (f"{100 * share:.0f} %" for share in shares(recordings, with_logs=with_logs).values())
        rows.append(f"| {label} | {' | '.join(cells)} |")
    return "\n".join(rows)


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
