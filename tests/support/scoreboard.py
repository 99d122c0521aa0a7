"""Scores the diagnosis of recorded elections whose cause is known. Each cause has the same weight."""

import lzma
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from pathlib import Path
from statistics import fmean

import msgspec

from confman_tui.elections.diagnosis.first_signs import diagnose
from confman_tui.elections.evidence.recorded import RecordedEvidence

SAVED = Path(__file__).parents[1] / "data" / "election-causes.json.xz"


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
        true.discard("other")
        for evidence in self.losses:
            diagnosis = diagnose(evidence if with_logs else replace(evidence, logged=()))
            blames_another = evidence is self.losses[0] and diagnosis.node not in (None, self.node)
            if diagnosis.is_unknown:
                yield Outcome.UNKNOWN
            elif true.isdisjoint(diagnosis.causes) or (diagnosis.only_cause and blames_another):
                yield Outcome.WRONG
            else:
                yield Outcome.ALONE if diagnosis.only_cause else Outcome.LISTED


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
