"""Pauses a run's load, so that a node can catch up."""

from confman_tui.session.running.load_source import load_source_of
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.settings.values import MIN_RATE


class LoadPause:
    """Pauses the users, the write probe, the canaries and the registers. An open loop gets its lowest rate. A
    load that can't be paused is ended."""

    def __init__(self, session: Session, run: ScenarioRun) -> None:
        self._session = session
        self._run = run
        self._can_be_paused = load_source_of(run.plan.workload).can_be_paused
        self._users = run.load.users
        self._rate = run.load.rate

    @property
    def has_load(self) -> bool:
        run = self._run
        return run.outcome is None and not (run.load.is_paused and self._can_be_paused)

    async def set_paused(self, is_paused: bool) -> None:
        if is_paused == self._run.load.is_paused:
            return
        cluster = self._session.cluster
        self._run.load.note_paused(is_paused)
        if is_paused:
            await cluster.monitor.observer.stop_probe(within_s=0.0)
        else:
            cluster.monitor.observer.start_probe()
        if self._run.outcome is not None:
            return
        cluster.incidents.load_changed()
        cluster.monitor.observer.set_registers_paused(is_paused)
        if is_paused:
            self._pause_users()
        else:
            self._resume_users()

    def _pause_users(self) -> None:
        load = self._run.load
        self._users = load.users
        self._rate = load.rate
        self._session.notice("the load is paused, so that a node can catch up")
        if not self._can_be_paused:
            self._run.faults.note_end_of_run()
            self._session.engine.stop_run()
        elif load.rate is None:
            load.set_users(0)
        else:
            load.set_rate(MIN_RATE)

    def _resume_users(self) -> None:
        if self._rate is not None:
            self._run.load.set_rate(self._rate)
        elif self._can_be_paused:
            self._run.load.set_users(self._users)
