"""Runs an experiment's pairs in random order, and saves it after each sample."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from random import Random

import msgspec

from confman_tui.core.clock import now
from confman_tui.core.errors import EXIT_INTERRUPTED, EXIT_SAVE_FAILED, ConfmanTuiError, ExitReason, Reason
from confman_tui.core.event_loop import threadsafe
from confman_tui.results.comparison.experiment import ExperimentResult
from confman_tui.results.comparison.experiment_model import SIDES, ExperimentSample, SideName
from confman_tui.results.formatting import rate
from confman_tui.session.cluster_access.connection import MakeDemo
from confman_tui.session.events import Event, Level, NoticeGiven, Phase, PhaseChanged, SampleRecorded, ScenarioStarted
from confman_tui.session.experiment.plan import ExperimentPlan
from confman_tui.session.experiment.sample import SampleTaker
from confman_tui.session.experiment.saving import ExperimentFolder
from confman_tui.session.session import Session
from confman_tui.storage.files.output_folder import ResultsError, check_writable


@dataclass(frozen=True, slots=True)
class ExperimentProgress:
    """The state of a running experiment."""

    result: ExperimentResult
    """Of the samples so far. It stays the same object until the next sample has ended."""
    pair: int
    side: SideName
    activity: str
    """What the sample is doing, such as ``warming up write-10u, 12 of 60 s: 1,204 req/s``."""
    left_s: float
    notice: str = ""
    """A warning or error that the sample has just reported."""

    @property
    def place(self) -> str:
        return f"pair {self.pair} of {self.result.experiment.planned_pairs}, {self.side}"


class ExperimentRunner:
    """Takes the samples one after another on one event loop. `stop` and `abandon` may be called from any thread."""

    def __init__(
        self,
        plan: ExperimentPlan,
        make_demo: MakeDemo,
        report: Callable[[ExperimentProgress], None],
        chance: Random | None = None,
    ) -> None:
        self.result = ExperimentResult(plan.experiment)
        self._plan = plan
        self._make_demo = make_demo
        self._report = report
        self._chance = chance or Random()
        self._session: Session | None = None
        self._stop_on_loop: Callable[[], None] = lambda: None
        self._stopped = self._interrupted = False
        self._pair, self._side = 1, SIDES[0]
        self._activity = ""
        self._scenario: ScenarioStarted | None = None
        self._sample_began = now()
        self._sample_times: list[float] = []

    def stop(self, *, interrupted: bool = False) -> None:
        """End the experiment and keep its finished pairs; ``interrupted`` says that a signal did so."""
        self._stopped, self._interrupted = True, self._interrupted or interrupted
        self._stop_on_loop()

    def abandon(self) -> None:
        """End the present sample's cluster at once."""
        if (session := self._session) is not None:
            session.abandon()

    async def run(self) -> ExperimentResult:
        """Run the experiment. Raises UsageError or ClusterError if not even one sample could be taken."""
        self._stop_on_loop = threadsafe(self._interrupt_session)
        check_writable(self._plan.settings.output_dir)
        folder = ExperimentFolder(self._plan, now())
        self._change(run_id=folder.id)
        try:
            for place in self._order():
                self._pair, self._side = place
                if self._stopped:
                    break
                await self._take_sample(folder)
                self._save(folder, ended=False)
        except ConfmanTuiError as error:
            where = f"pair {self._pair}, {self._side} ({self.result.experiment.title_of(self._side)})"
            error.args = (f"{where}: {error}",)
            if not self.result.experiment.samples:
                raise
            self._add_trouble(ExitReason(error.exit_code, str(error), Reason.ABORTED))
        finally:
            self._end(folder)
        return self.result

    def _interrupt_session(self) -> None:
        if self._session is not None:
            self._session.interrupt()

    def _order(self) -> Iterator[tuple[int, SideName]]:
        for pair in range(1, self._plan.experiment.planned_pairs + 1):
            yield from ((pair, side) for side in self._chance.sample(SIDES, 2))

    async def _take_sample(self, folder: ExperimentFolder) -> None:
        self._sample_began, self._activity = now(), "starting"
        session = self._session = Session(self._plan.sides[self._side].settings, self._on_event, self._make_demo)
        session.saver.run_fields = {"parent": folder.id, "sample": f"{self._side}{self._pair}"}
        taker = SampleTaker(session, self._plan.scenarios)
        self._report_progress()
        try:
            await taker.take()
        except ConfmanTuiError:
            if not self._stopped:
                raise
        finally:
            self._session = None
            if measurements := taker.measurements():
                sample = ExperimentSample(
                    pair=self._pair,
                    side=self._side,
                    started=self._sample_began,
                    measurements=measurements,
                    reasons=taker.reasons(),
                    finished=taker.finished,
                )
                self._change(samples=(*self.result.experiment.samples, sample))
        self._sample_times.append(now() - self._sample_began)
        self._sample_began = now()
        self._report_progress()

    def _end(self, folder: ExperimentFolder) -> None:
        if self._interrupted:
            self._add_trouble(ExitReason(EXIT_INTERRUPTED, "interrupted", Reason.INTERRUPTED))
        if self.result.experiment.samples:
            self._save(folder, ended=True)
        else:
            with contextlib.suppress(ConfmanTuiError):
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
        self.result = ExperimentResult(msgspec.structs.replace(self.result.experiment, **fields))

    def _on_event(self, event: Event) -> None:
        match event:
            case PhaseChanged(phase=phase) if phase not in (Phase.IDLE, Phase.RUNNING, Phase.CLOSED):
                self._activity = str(phase)
            case ScenarioStarted():
                self._scenario = event
            case SampleRecorded() if self._scenario is not None:
                self._activity = self._load_text(self._scenario, event)
            case NoticeGiven(level=level) if level is not Level.INFO:
                self._report_progress(f"{level}: pair {self._pair}, {self._side}: {event.text}")
                return
            case _:
                return
        self._report_progress()

    def _load_text(self, scenario: ScenarioStarted, event: SampleRecorded) -> str:
        sample, warmup_s = event.sample, self._plan.experiment.warmup_s
        since, speed = sample.end - scenario.at, f"{rate(sample.ok / max(sample.end - sample.start, 1e-3))} req/s"
        if since < warmup_s + 0.5:
            return f"warming up, {min(since, warmup_s):.0f} of {warmup_s:g} s: {speed}"
        if scenario.duration_s is None:
            return f"drill round: {speed}"
        return (
            f"{scenario.name}, {min(since - warmup_s, scenario.duration_s):.0f} of {scenario.duration_s:g} s: {speed}"
        )

    def _report_progress(self, notice: str = "") -> None:
        times = self._sample_times or [self._plan.estimated_sample_s]
        each, to_go = sum(times) / len(times), 2 * self._plan.experiment.planned_pairs - len(self._sample_times)
        left_s = max(0.0, to_go * each - min(each, now() - self._sample_began))
        self._report(ExperimentProgress(self.result, self._pair, self._side, self._activity, left_s, notice))
