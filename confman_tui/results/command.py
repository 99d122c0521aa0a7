"""`CommandResult`: the root of the tree of results. Its verdict is the only source of the exit code.

The root's *parts* are what the command ran: scenarios, series, drills, experiments (``ab``) or watches (read-only
monitoring). A scenario, series or drill holds *runs*, one for each repeat or step.

A *finding* is the outcome of a check or another event of note. One that counts against the verdict is a *reason*: a
failure or a warning, with a short label (``word``). The verdict follows the worst reason of the parts and the command.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Protocol

import msgspec

from confman_tui.findings.finding import Finding
from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import ParentResult
from confman_tui.results.series import RunSeries
from confman_tui.results.tree import AnyResult, runs_in, saved_id_of
from confman_tui.results.verdict import Verdict, reasons_of, reasons_of_part, verdict_of_reasons
from confman_tui.results.verdict_reason import VerdictReason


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
    """Return a value that is equal for results whose files in the output folder have the same names."""
    if isinstance(result, ParentResult):
        return result.file_identity
    return [(run.tier, run.name) for run in runs_in(result)[:1]]


def _start_times(part: Part) -> set[float]:
    """Return when each of the part's runs began, which identifies the run."""
    if not isinstance(part, AnyResult):
        return set()
    return {run.outcome.started for run in runs_in(part)}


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

    def latest[Parent: ParentResult](self, kind: type[Parent]) -> Parent | None:
        """Return the latest part of this kind."""
        return next((part for part in reversed(self.parts) if isinstance(part, kind)), None)

    @property
    def runs(self) -> list[ScenarioResult]:
        runs: list[ScenarioResult] = []
        for result in self.results:
            runs += runs_in(result)
        return runs

    @property
    def id_to_show(self) -> str:
        """The ID of the saved run that explains the verdict; empty if no run was saved.

        For a failure, that is the first run with the verdict's main reason, and for a warning the latest. If no run has
        that reason, it is the last run, with which the command's own findings are saved.
        """
        verdict = self.verdict
        reasons = verdict.failures or reversed(verdict.reasons)
        ids = [reason.run_id for reason in reasons if reason.word == verdict.main_reason]
        ids += [saved_id_of_part(part) for part in reversed(self.parts)]
        return next((run_id for run_id in ids if run_id), "")

    def has_later_result_like(self, result: AnyResult) -> bool:
        """Return whether a later part has taken the place of this one's files in the output folder."""
        alike = [other for other in self.results if _file_identity(other) == _file_identity(result)]
        return alike[-1] is not result

    def with_finding(self, *findings: Finding) -> CommandResult:
        new = [finding for finding in findings if finding not in self.own_findings]
        return replace(self, own_findings=(*self.own_findings, *new))

    def with_part(self, part: Part) -> CommandResult:
        """Return the command with this part at its end, or in place of the earlier parts whose runs it holds.

        Example: the parent of three repeats replaces the parent of the first two.
        """
        new_runs = _start_times(part)
        parts: list[Part] = []
        for candidate in (*self.parts, part):
            is_replaced = not new_runs.isdisjoint(_start_times(candidate))
            if not is_replaced:
                parts.append(candidate)
            elif all(placed is not part for placed in parts):
                parts.append(part)
        return replace(self, parts=tuple(parts))

    @cached_property
    def _reasons_of_parts(self) -> list[VerdictReason]:
        reasons: list[VerdictReason] = []
        for part in self.parts:
            if isinstance(part, AnyResult):
                name = part.name if isinstance(part, ScenarioResult) else ""
                reasons += reasons_of_part(self, part, name)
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
