"""Runs a hunt's trials one after another: the search, and then the shrinking. It saves the hunt after each."""

from collections.abc import Callable, Iterator
from statistics import median

import msgspec
from msgspec.structs import replace

from confman_tui.core.clock import Clock, now
from confman_tui.core.errors import (
    EXIT_INCONCLUSIVE,
    EXIT_INTERRUPTED,
    EXIT_SAVE_FAILED,
    ExitReason,
    Reason,
    ResultsError,
)
from confman_tui.features.hunt.model import Hunt, HuntTrial, ShrinkingEnd, TrialSetup, ViolationKind
from confman_tui.features.hunt.result import HuntResult
from confman_tui.features.hunt.search.plan import HuntPlan
from confman_tui.features.hunt.search.saving import HuntFolder
from confman_tui.features.hunt.search.setups import without_any_fault
from confman_tui.features.hunt.search.shrinking import Shrinker
from confman_tui.features.hunt.search.trial import concluded_trial
from confman_tui.features.hunt.seen import with_best_setup
from confman_tui.features.hunt.violations import violations_in
from confman_tui.measurement.bottleneck import busy_machine_warning
from confman_tui.results.command import CommandResult
from confman_tui.results.model import ScenarioResult
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.session.fresh_cluster.fresh_run import FreshRun, MakeSession, StoppableRunner
from confman_tui.session.fresh_cluster.pause_detector import PauseDetector
from confman_tui.session.session import Session
from confman_tui.settings.faults.patterns import RANDOM
from confman_tui.settings.repeat_command import own_commands, repeat_command
from confman_tui.settings.repeat_needs import needs_of_command
from confman_tui.storage.files.output_folder import check_writable

MAX_ERRORS_IN_A_ROW = 3


class HuntProgress(msgspec.Struct, frozen=True):
    """The state of a hunt at the start or the end of a trial."""

    result: HuntResult
    """Of the trials so far. It stays the same object until the next trial has ended."""
    trial: HuntTrial
    ended_runs: CommandResult | None = None
    """What the trial's session has found; None at its start."""
    warning: str = ""
    """Set at the end of the first trial on a busy machine."""


class HuntRunner(StoppableRunner[HuntResult]):
    """Runs the trials on one event loop. A stop keeps the smallest failing setup found so far."""

    def __init__(
        self,
        plan: HuntPlan,
        make_local_cluster: MakeLocalCluster,
        report: Callable[[HuntProgress], None],
        make_session: MakeSession = Session,
        clock: Clock = now,
    ) -> None:
        super().__init__()
        self.result = HuntResult(plan.hunt)
        self._plan = plan
        self._make_local_cluster = make_local_cluster
        self._report = report
        self._make_session = make_session
        self._clock = clock
        self._errors_in_a_row = 0

    @property
    def _hunt(self) -> Hunt:
        return self.result.hunt

    async def _run_all(self) -> HuntResult:
        check_writable(self._plan.settings.output_dir)
        self._change(started=self._clock())
        folder = HuntFolder(self._plan, self._hunt.started)
        self._change(run_id=folder.id)
        try:
            for pattern, setup in self._search():
                await self._run_trial(folder, pattern, setup)
                if self._is_over or (self._hunt.found_kinds and not self._hunt.keep_going):
                    break
            if self._plan.settings.shrink_s:
                await self._shrink_all(folder)
        finally:
            self._end(folder)
        return self.result

    def _search(self) -> Iterator[tuple[str, TrialSetup]]:
        """Yield (pattern, setup): each named pattern, again those that did not count, and then random ones."""
        limit_s = self._plan.settings.watch_s
        named = self._plan.named_setups()
        for _ in range(2):
            for name in self.result.patterns_without_trial:
                if limit_s is not None and self._has_searched_for(limit_s):
                    return
                yield name, named[name]
        for setup in self._plan.random_setups() if self._plan.has_random_trials else ():
            if self._has_searched_for(self._plan.search_s):
                return
            yield RANDOM, setup

    def _has_searched_for(self, seconds: float) -> bool:
        return bool(self._hunt.trials) and self._clock() - self._hunt.started >= seconds

    @property
    def _kinds_to_shrink(self) -> list[ViolationKind]:
        kinds = self._hunt.found_kinds
        if not self._hunt.keep_going:
            kinds = kinds[:1]
        return [kind for kind in kinds if kind is not ViolationKind.CRASH_AT_START]

    async def _shrink_all(self, folder: HuntFolder) -> None:
        """Shrink the worst kind first. Of several kinds, each first gets half of the time that is left, so that a
        known bug can't use it all. Then each goes on where it was cut short."""
        ends_at = self._clock() + self._plan.settings.shrink_s
        kinds = self._kinds_to_shrink
        if len(kinds) > 1:
            for kind in kinds:
                await self._shrink(folder, kind, (self._clock() + ends_at) / 2, goes_on_later=True)
        for kind in kinds:
            await self._shrink(folder, kind, ends_at, goes_on_later=False)

    async def _shrink(self, folder: HuntFolder, kind: ViolationKind, ends_at: float, *, goes_on_later: bool) -> None:
        is_main = kind is self.result.kind
        found = self._hunt.finding_trial if is_main else with_best_setup(self._hunt, kind).shown_trial
        assert found is not None
        shrinks = kind if len(self._kinds_to_shrink) > 1 else None
        earlier_trials = len(self._hunt.trials)

        def has_time_for(trials: int) -> bool:
            usual_s = median(trial.seconds for trial in (found, *self._hunt.trials[earlier_trials:]))
            return self._clock() + trials * usual_s <= ends_at

        shrinker = Shrinker(found, lambda: self._hunt, has_time_for, kind)
        for setup, is_final in shrinker.trials():
            if is_main:
                self._change(smallest=shrinker.smallest)
            if self._is_over:
                end = ShrinkingEnd.STOPPED
                break
            if goes_on_later and shrinker.was_cut_short:
                return  # repeating a command that may still get smaller would waste time
            has_data = any(trial.kept_data and trial.violation_of(kind) for trial in self._hunt.trials_with(setup))
            await self._run_trial(folder, "", setup, shrinks=shrinks, keeps_data=is_final and not has_data)
        else:
            end = ShrinkingEnd.TIME_LIMIT if shrinker.was_cut_short else ShrinkingEnd.COMPLETE
        if is_main:
            self._change(smallest=shrinker.smallest, shrinking_end=end)

    async def _run_trial(
        self,
        folder: HuntFolder,
        pattern: str,
        setup: TrialSetup,
        *,
        shrinks: ViolationKind | None = None,
        keeps_data: bool = False,
    ) -> None:
        """Run and save a trial. Without ``keeps_data``, its nodes' data is only kept for a new kind of violation."""
        if self._is_over:
            return
        trial = HuntTrial(
            number=len(self._hunt.trials) + 1, pattern=pattern, shrinks=shrinks, setup=setup, started=self._clock()
        )
        settings = self._plan.settings_of_trial(setup, folder.workload_file(setup))
        logs = folder.path / f"trial-{trial.number}"
        fresh = FreshRun(settings, self.event_sink, self._make_local_cluster, logs, self._make_session)
        fresh.session.saver.add_run_fields(parent=folder.id, sample=f"{trial.number} {pattern or 'shrinking'}")
        fresh.session.saver.node_data.keep_only_if(lambda run: keeps_data or self._shows_new_kind(run, fresh))
        self._session = fresh.session
        self._report(HuntProgress(self.result, trial))
        try:
            with PauseDetector() as pauses:
                await fresh.take()
        finally:
            self._session = None
        self._count_error(fresh)
        ended = concluded_trial(trial, fresh, pauses.pause_on(fresh.machine))
        if ended.has_crashed_at_start:
            setup = without_any_fault(setup)
            settings = self._plan.settings_of_trial(setup, folder.workload_file(setup))
        command = repeat_command(settings)
        ended = replace(
            ended,
            setup=setup,
            seconds=self._clock() - trial.started,
            command=command,
            command_needs=needs_of_command(settings, command, own_commands(settings)),
        )
        is_news = ended.on_busy_machine and not any(earlier.on_busy_machine for earlier in self._hunt.trials)
        warning = busy_machine_warning(fresh.machine) if is_news else ""
        self._change(trials=(*self._hunt.trials, ended))
        if ended is self._hunt.finding_trial:
            self._change(smallest=setup)
        self._save(folder, has_ended=False)
        self._report(HuntProgress(self.result, ended, fresh.session.result, warning))

    def _shows_new_kind(self, run: ScenarioResult, fresh: FreshRun) -> bool:
        kinds = set(violations_in(run))
        if fresh.crashes:
            kinds.add(ViolationKind.CRASH)
        return not self._hunt.found_kinds or not all(map(self._hunt.trials_showing, kinds))

    def _count_error(self, fresh: FreshRun) -> None:
        """Raise the error of the first trial, and give up after several later ones in a row."""
        error = None if self._was_stopped else fresh.start_error or fresh.error
        self._errors_in_a_row = 0 if error is None else self._errors_in_a_row + 1
        if error is not None and not self._hunt.trials and not fresh.session.result.parts:
            raise error
        if self._errors_in_a_row == MAX_ERRORS_IN_A_ROW:
            self._is_over = True
            text = f"{MAX_ERRORS_IN_A_ROW} trials in a row could not be run: {error}"
            self._add_trouble(ExitReason(EXIT_INCONCLUSIVE, text, Reason.ABORTED))

    def _end(self, folder: HuntFolder) -> None:
        self._change(was_stopped=self._was_stopped)
        if self._was_interrupted:
            self._add_trouble(ExitReason(EXIT_INTERRUPTED, "interrupted", Reason.INTERRUPTED))
        if self._hunt.trials:
            self._save(folder, has_ended=True)
        else:
            folder.discard()
            self._change(run_id="")

    def _save(self, folder: HuntFolder, *, has_ended: bool) -> None:
        try:
            folder.save(self.result, ended=self._clock() if has_ended else None)
        except ResultsError as error:
            self._add_trouble(ExitReason(EXIT_SAVE_FAILED, str(error), Reason.FILES_NOT_WRITTEN))

    def _add_trouble(self, reason: ExitReason) -> None:
        self._change(troubles=tuple(dict.fromkeys((*self._hunt.troubles, reason))))

    def _change(self, **fields: object) -> None:
        self.result = HuntResult(replace(self._hunt, **fields))
