"""`CommandResult`: the root of the tree of results. Its verdict is the only source of the exit code."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Protocol

import msgspec

from confman_tui.history.finding import Finding
from confman_tui.results.model import DrillResult, RunSeries, ScenarioResult
from confman_tui.results.tree import AnyResult, runs_in, saved_id_of
from confman_tui.results.verdict import Verdict, VerdictReason, reasons_of, reasons_of_part, verdict_of_reasons


class PartWithVerdict(Protocol):
    """A part that has no runs here, and gives its own verdict: an experiment, a watch, or a run without results."""

    @property
    def run_id(self) -> str: ...

    @property
    def verdict(self) -> Verdict: ...


class WatchResult(msgspec.Struct, frozen=True):
    run_id: str
    verdict: Verdict


Part = AnyResult | PartWithVerdict


def saved_id_of_part(part: Part) -> str:
    """Return the ID of the saved run that shows the part; empty if it was not saved."""
    return saved_id_of(part) if isinstance(part, AnyResult) else part.run_id


def _file_identity(result: AnyResult) -> object:
    if isinstance(result, RunSeries):
        return result.tier, result.kind, result.scenarios
    return [(run.tier, run.name) for run in runs_in(result)[:1]]


@dataclass(frozen=True)
class CommandResult:
    """All that one command, or one session of the dashboard, has run and found."""

    parts: tuple[Part, ...] = ()
    own_findings: tuple[Finding, ...] = ()
    """What belongs to no part, such as keys left behind, or an election between two runs."""
    node_names: Mapping[str, str] = field(default_factory=dict)

    @property
    def results(self) -> list[AnyResult]:
        return [part for part in self.parts if isinstance(part, AnyResult)]

    @property
    def scenarios(self) -> tuple[ScenarioResult, ...]:
        return tuple(part for part in self.parts if isinstance(part, ScenarioResult))

    @property
    def series(self) -> tuple[RunSeries, ...]:
        return tuple(part for part in self.parts if isinstance(part, RunSeries))

    @property
    def drill(self) -> DrillResult | None:
        """The latest drill."""
        return next((part for part in reversed(self.parts) if isinstance(part, DrillResult)), None)

    @property
    def runs(self) -> list[ScenarioResult]:
        return [run for result in self.results for run in runs_in(result)]

    @property
    def id_to_show(self) -> str:
        """The ID of the saved run that has the verdict's main reason: the first with that failure, or the latest with
        that warning. Otherwise that of the last run, with which the command's own findings are saved. May be empty."""
        verdict = self.verdict
        reasons = verdict.failures or reversed(verdict.reasons)
        ids = [reason.run_id for reason in reasons if reason.word == verdict.main_reason]
        ids += map(saved_id_of_part, reversed(self.parts))
        return next(filter(None, ids), "")

    def has_later_result_like(self, result: AnyResult) -> bool:
        """Return whether a later part has taken the place of this one's files in the output folder."""
        alike = [other for other in self.results if _file_identity(other) == _file_identity(result)]
        return alike[-1] is not result

    def with_finding(self, *findings: Finding) -> CommandResult:
        new = [finding for finding in findings if finding not in self.own_findings]
        return replace(self, own_findings=(*self.own_findings, *new))

    def with_part(self, part: Part) -> CommandResult:
        """Return the command with this part. It takes the place of the earlier parts whose runs it holds."""
        starts = {run.outcome.started for run in runs_in(part)} if isinstance(part, AnyResult) else set()
        parts: list[Part] = []
        for known in (*self.parts, part):
            is_included = isinstance(known, AnyResult) and any(run.outcome.started in starts for run in runs_in(known))
            if not is_included:
                parts.append(known)
            elif all(placed is not part for placed in parts):
                parts.append(part)
        return replace(self, parts=tuple(parts))

    @cached_property
    def _reasons_of_parts(self) -> list[VerdictReason]:
        reasons: list[VerdictReason] = []
        for part in self.parts:
            if isinstance(part, AnyResult):
                reasons += reasons_of_part(self, part, part.name if isinstance(part, ScenarioResult) else "")
            else:
                reasons += (replace(reason, run_id=part.run_id) for reason in part.verdict.reasons)
        return reasons

    @property
    def findings_outside_parts(self) -> list[Finding]:
        """The command's own findings, without those that a part has too, such as an interruption."""
        of_parts = [reason.finding for reason in self._reasons_of_parts]
        return [finding for finding in self.own_findings if not any(map(finding.says_the_same_as, of_parts))]

    @cached_property
    def verdict(self) -> Verdict:
        return verdict_of_reasons([*self._reasons_of_parts, *reasons_of(self.findings_outside_parts)])
