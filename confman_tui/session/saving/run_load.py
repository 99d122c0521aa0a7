"""The rate and the number of users of a run, as the user changes them while it goes on."""

from collections.abc import Sequence

from confman_tui.core.clock import Clock
from confman_tui.load.engine import Engine
from confman_tui.measurement.plan import RunPlan
from confman_tui.results.model import RateChange, UserChange
from confman_tui.session.events import RateChanged, Sink, UsersChanged
from confman_tui.session.run_part import RunPart
from confman_tui.session.run_purpose import RunPurpose


def why_load_is_fixed(
    plan: RunPlan, purpose: RunPurpose, parts: Sequence[RunPart], *, is_step: bool, is_repeat: bool
) -> str:
    """Return a sentence on why a closed loop's users can't be changed; empty if they can, and in an open loop."""
    if plan.rate is not None:
        return ""
    if is_step:
        return "A step of a series keeps its users, so that the steps can be compared."
    if purpose.why_load_is_fixed:
        return purpose.why_load_is_fixed
    if is_repeat:
        return "Repeats keep their users, so that they measure the same load."
    if plan.count is not None:
        return "A run with a count keeps its users, so that its time is that of one load."
    return next((part.why_load_is_fixed for part in parts if part.why_load_is_fixed), "")


class RunLoad:
    """Passes changes on to the engine, reports them, and keeps them for the result."""

    def __init__(self, plan: RunPlan, engine: Engine, emit: Sink, clock: Clock) -> None:
        self.rate = plan.rate
        self.users = plan.users
        self.why_fixed = ""
        """A sentence on why this run's load can't be changed; empty if it can."""
        self.is_paused = False
        """Whether the progress check has paused the load."""
        self._scenario = plan.scenario
        self._engine = engine
        self._emit = emit
        self._clock = clock
        self._rate_events: list[RateChanged] = []
        self._user_events: list[UsersChanged] = []

    def decide_if_fixed(
        self, plan: RunPlan, purpose: RunPurpose, parts: Sequence[RunPart], *, is_step: bool, is_repeat: bool
    ) -> None:
        self.why_fixed = why_load_is_fixed(plan, purpose, parts, is_step=is_step, is_repeat=is_repeat)

    def note_paused(self, is_paused: bool) -> None:
        self.is_paused = is_paused

    def set_rate(self, rate: float) -> None:
        assert self.rate is not None
        event = RateChanged(self._scenario, self._clock(), rate, self.rate)
        self._engine.set_rate(rate)
        self.rate = rate
        self._rate_events.append(event)
        self._emit(event)

    def set_users(self, users: int) -> None:
        event = UsersChanged(self._scenario, self._clock(), users, self.users)
        self._engine.set_users(users)
        self.users = users
        self._user_events.append(event)
        self._emit(event)

    def rate_changes(self, started: float) -> tuple[RateChange, ...]:
        return tuple(RateChange(event.at - started, event.rate) for event in self._rate_events)

    def user_changes(self, started: float) -> tuple[UserChange, ...]:
        return tuple(UserChange(event.at - started, event.users) for event in self._user_events)
