"""Runs an experiment's pairs in random order, and saves it after each sample.

A *pair* is one sample of A and one of B, each on a new cluster. A sample is *disturbed* if this program stood still
during it, as when the machine slept. Its pair is then dropped and taken again. The experiment gives up if that happens
too often, if a side's files change, or if a side's first sample can't be measured. Why it ended early, or could not be
saved, is recorded in its ``troubles``.
"""

from collections.abc import Callable
from random import Random

import msgspec
from msgspec.structs import replace

from confman_tui.core.clock import now
from confman_tui.core.errors import (
    EXIT_INCONCLUSIVE,
    EXIT_INTERRUPTED,
    EXIT_OK,
    EXIT_SAVE_FAILED,
    ExitReason,
    Reason,
    ResultsError,
)
from confman_tui.features.ab import words
from confman_tui.features.ab.model import SIDES, ExperimentSample, LogMention, RetakenPair, SideName
from confman_tui.features.ab.plan import ExperimentPlan
from confman_tui.features.ab.result import ExperimentResult
from confman_tui.features.ab.sample import SampleTaker
from confman_tui.features.ab.saving import ExperimentFolder
from confman_tui.measurement.bottleneck import busy_machine_warning
from confman_tui.results.command import CommandResult
from confman_tui.results.verdict import verdict_from_reasons
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.session.events import Event, Level, NoticeGiven
from confman_tui.session.fresh_cluster.fresh_run import StoppableRunner
from confman_tui.session.fresh_cluster.pause_detector import Pause, PauseDetector
from confman_tui.storage.files.output_folder import check_writable

MAX_RETAKES = 3
"""How often one pair is taken again."""
_DISTURBED = Reason("disturbed")
_SIDE_CHANGED = Reason("a side changed")
_NOT_MEASURED = Reason("not measured")


class ExperimentProgress(msgspec.Struct, frozen=True):
    """The state of an experiment at the start or the end of a sample, or at a notice."""

    result: ExperimentResult
    """The result of the samples so far. It stays the same object until the next sample has ended."""
    pair: int
    side: SideName
    left_s: float
    notice: str = ""
    """A warning or error that the sample has just reported."""
    ended_runs: CommandResult | None = None
    """At a sample's end, what its session has found."""

    @property
    def place(self) -> str:
        return f"pair {self.pair} of {self.result.experiment.planned_pairs}, {self.side}"


class ExperimentRunner(StoppableRunner[ExperimentResult]):
    """Takes the samples one after another on one event loop. A stop keeps the finished pairs."""

    def __init__(
        self,
        plan: ExperimentPlan,
        make_local_cluster: MakeLocalCluster,
        report: Callable[[ExperimentProgress], None],
        chance: Random | None = None,
    ) -> None:
        super().__init__()
        self._has_warned_of_busy_machine = False
        self.result = ExperimentResult(plan.experiment)
        self._plan = plan
        self._make_local_cluster = make_local_cluster
        self._report = report
        self._chance = chance or Random()
        self._pair = 1
        self._side = SIDES[0]
        self._sample_began = now()
        self._sample_times: list[float] = []

    async def _run_all(self) -> ExperimentResult:
        check_writable(self._plan.settings.output_dir)
        folder = ExperimentFolder(self._plan, now())
        self._change(run_id=folder.id)
        try:
            while not self._is_over and self._pair <= self._plan.experiment.planned_pairs:
                if await self._take_pair(folder):
                    self._pair += 1
                else:
                    self._drop_pair()
        finally:
            self._end(folder)
        return self.result

    async def _take_pair(self, folder: ExperimentFolder) -> bool:
        """Take a sample of each side, in random order. Return False if one was disturbed."""
        for side in self._chance.sample(SIDES, 2):
            self._side = side
            if self._is_over or self._has_changed(*SIDES):
                break
            is_undisturbed = await self._take_sample(folder)
            self._save(folder, ended=False)
            if not is_undisturbed:
                return False
        return True

    def _drop_pair(self) -> None:
        """Leave the samples that the present pair has so far out of the comparison."""
        samples = self.result.experiment.samples
        marked = (replace(sample, finished=False) if sample.pair == self._pair else sample for sample in samples)
        self._change(samples=tuple(marked))

    def _has_changed(self, *sides: SideName) -> bool:
        """Return whether a file of one of these sides has changed, which ends the experiment."""
        for side in sides:
            file = self._plan.identities[side].changed_file()
            if file is not None:
                self._give_up(EXIT_INCONCLUSIVE, words.changed_side_text(side, file, self._pair), _SIDE_CHANGED)
                return True
        return False

    async def _take_sample(self, folder: ExperimentFolder) -> bool:
        """Take the present sample and add it to the experiment. Return False if it was disturbed."""
        self._sample_began = now()
        settings = self._plan.sides[self._side].settings
        name = f"{self._side}{self._pair}"
        taker = SampleTaker(
            self._plan.experiment, settings, self._on_event, self._make_local_cluster, folder.path / name
        )
        self._session = taker.session
        taker.session.saver.add_run_fields(parent=folder.id, sample=name)
        self._report_progress()
        try:
            with PauseDetector() as pauses:
                await taker.take()
        finally:
            self._session = None
        pause = pauses.pause_on(taker.machine) or taker.standstill_of_load

        was_stopped = self._is_over  # read first, since a changed side ends the experiment too
        is_valid = not self._has_changed(self._side) and pause is None
        reasons = taker.reasons(is_valid=is_valid)
        if is_valid and not was_stopped:
            reasons += self._end_unless_measured(taker, reasons)
        self._add_sample(taker, reasons, name, is_valid=is_valid)
        if is_valid:
            self._sample_times.append(now() - self._sample_began)
        self._sample_began = now()
        self._report_progress(ended_runs=taker.session.result)
        self._warn_once_of_busy_machine(taker)

        if pause is None or self._is_over:
            return True
        self._retake_or_give_up(pause)
        return False

    def _warn_once_of_busy_machine(self, taker: SampleTaker) -> None:
        if taker.is_on_busy_machine and not (self._has_warned_of_busy_machine or self._is_over):
            self._has_warned_of_busy_machine = True
            self._report_progress(busy_machine_warning(taker.machine, "a small difference may not show"))

    def _retake_or_give_up(self, pause: Pause) -> None:
        retaken = RetakenPair(self._pair, self._side, *pause)
        retakes_so_far = sum(earlier.pair == self._pair for earlier in self.result.experiment.retaken)
        if retakes_so_far == MAX_RETAKES:
            self._give_up(EXIT_INCONCLUSIVE, words.disturbed_too_often_text(retaken), _DISTURBED)
        else:
            self._change(retaken=(*self.result.experiment.retaken, retaken))
            self._report_progress(f"{self._place}: {words.disturbance_text(retaken)}, so the pair is taken again")

    def _end_unless_measured(self, taker: SampleTaker, reasons: tuple[ExitReason, ...]) -> tuple[ExitReason, ...]:
        """End the experiment after an error, or if a side's first sample can't be measured. Return the failure that
        the sample gets for it, if any. Raises the error if there is nothing to save."""
        error = taker.error
        if error is not None:
            self._is_over = True
            if self.result.experiment.samples or taker.measurements():
                return (ExitReason(error.exit_code, str(error), Reason.ABORTED),)
            error.args = (f"{self._place} ({self.result.experiment.title_of(self._side)}): {error}",)
            raise error
        if self._pair == 1 and not taker.is_measured:
            # a failure of the sample keeps deciding the exit code
            code = EXIT_OK if any(reason.code for reason in reasons) else EXIT_INCONCLUSIVE
            verdict = verdict_from_reasons(reasons, taker.violation_counts(reasons))
            self._give_up(code, words.not_measured_text(self._side, verdict), _NOT_MEASURED)
        return ()

    def _add_sample(self, taker: SampleTaker, reasons: tuple[ExitReason, ...], name: str, *, is_valid: bool) -> None:
        """Add the sample to the experiment, unless it has neither measurements nor reasons.

        A sample that is not valid (it was disturbed, or its side's files changed) is added too, but unfinished and
        without values. It belongs to no pair, yet a write that it has lost still counts. Only a failed sample gets a
        command that reproduces it. For each side and varied variable, only the first log line that names the variable
        is kept.
        """
        experiment = self.result.experiment
        measurements = taker.measurements(is_valid=is_valid)
        if not (measurements or reasons):
            return
        failed_run = taker.run_to_repeat if any(reason.code for reason in reasons) else None
        sample = ExperimentSample(
            pair=self._pair,
            side=self._side,
            started=self._sample_began,
            measurements=measurements,
            reasons=reasons,
            finished=taker.finished and is_valid,
            crash_log=name if taker.crashes else "",
            findings=taker.findings_with_example(reasons),
            violation_counts=taker.violation_counts(reasons) or msgspec.UNSET,
            reproduce=() if failed_run is None else failed_run.reproduce,
            reproduce_needs=() if failed_run is None else failed_run.reproduce_needs,
        )
        known = {mention.variable for mention in experiment.log_mentions if mention.side == self._side}
        mentions = [
            LogMention(self._side, variable, line)
            for variable, line in taker.log_mentions.items()
            if variable not in known
        ]
        self._change(
            samples=(*experiment.samples, sample),
            log_mentions=(*experiment.log_mentions, *mentions),
            file_system=taker.file_system or experiment.file_system,
        )

    @property
    def _place(self) -> str:
        return f"pair {self._pair}, {self._side}"

    def _give_up(self, code: int, text: str, word: Reason) -> None:
        self._is_over = True
        self._add_trouble(ExitReason(code, text, word))

    def _end(self, folder: ExperimentFolder) -> None:
        if self._was_interrupted:
            self._add_trouble(ExitReason(EXIT_INTERRUPTED, "interrupted", Reason.INTERRUPTED))
        if self.result.experiment.samples:
            self._save(folder, ended=True)
        else:
            folder.discard()
            self._change(run_id="")

    def _save(self, folder: ExperimentFolder, *, ended: bool) -> None:
        try:
            folder.save(self.result, ended=now() if ended else None)
        except ResultsError as error:
            self._add_trouble(ExitReason(EXIT_SAVE_FAILED, str(error), Reason.FILES_NOT_WRITTEN))

    def _add_trouble(self, reason: ExitReason) -> None:
        self._change(troubles=tuple(dict.fromkeys((*self.result.experiment.troubles, reason))))

    def _change(self, **fields: object) -> None:
        self.result = ExperimentResult(replace(self.result.experiment, **fields))

    def _on_event(self, event: Event) -> None:
        self.event_sink(event)
        if isinstance(event, NoticeGiven) and event.level is not Level.INFO:
            self._report_progress(f"{event.level}: {self._place}: {event.text}")

    def _report_progress(self, notice: str = "", ended_runs: CommandResult | None = None) -> None:
        times = self._sample_times or [self._plan.estimated_sample_s]
        done = sum(sample.finished for sample in self.result.experiment.samples)
        sample_s = sum(times) / len(times)
        samples_left = 0 if self._is_over else 2 * self._plan.experiment.planned_pairs - done
        spent_on_present_s = min(sample_s, now() - self._sample_began)
        left_s = max(0.0, samples_left * sample_s - spent_on_present_s)
        self._report(ExperimentProgress(self.result, self._pair, self._side, left_s, notice, ended_runs))
