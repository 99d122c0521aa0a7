"""Chooses the events that get a line of a headless command that ends with a summary, which tells of the rest."""

from confman_tui.cluster.injected_fault import BY_OTHERS
from confman_tui.cluster.states import FactKind
from confman_tui.printing.event_line import EventLine, Topic
from confman_tui.session import events
from confman_tui.session.events import Event

_PROGRESS = (events.ScenarioStarted, events.ScenarioEnded, events.FaultCaused)
_IN_SUMMARY = (
    events.SeriesEnded,
    events.VerificationEnded,
    events.RegistersRead,
    events.CheckEnded,
    events.GeneratorLimitReached,
    events.ThresholdsChanged,
)
"""The events that the summary reports, so that their lines would say the same twice."""
_STEPS_OF_AN_ELECTION = (
    FactKind.TERM_ADVANCED,
    FactKind.ELECTED,
    FactKind.LEADER_SERVING,
    FactKind.FOLLOWS_DEAD_LEADER,
    FactKind.FORMER_LEADER,
)


def _is_progress(event: Event) -> bool:
    return isinstance(event, _PROGRESS) or (isinstance(event, events.FeatureEvent) and event.rounds_done is not None)


def is_left_to_summary(event: Event, line: EventLine) -> bool:
    return isinstance(event, _IN_SUMMARY) or _is_progress(event) or line.topic is Topic.CLUSTER


def is_news(event: Event, line: EventLine) -> bool:
    """Return whether the event needs a line even beside a progress bar. A problem that comes and goes gets only one."""
    if isinstance(event, events.HealthChanged) and line.topic is Topic.PROBLEMS:
        return len(event.recurring) < len(event.raised)
    return not is_left_to_summary(event, line)


class BriefLog:
    """The lines of a pipe, which has no progress bar: the news, the progress, and incidents that we did not cause."""

    def __init__(self, *, has_one_scenario: bool) -> None:
        self._is_only_run = has_one_scenario
        self._has_run_started = False
        self._has_injected_in_run = False

    def follow(self, event: Event) -> None:
        if isinstance(event, events.ScenarioStarted):
            self._has_run_started = True
            if event.runs > 1 or event.series_kind is not None:
                self._is_only_run = False
            self._has_injected_in_run = False
        elif isinstance(event, events.FaultCaused) and event.fault.by != BY_OTHERS:
            self._has_injected_in_run = True

    def shows(self, event: Event, line: EventLine) -> bool:
        if isinstance(event, events.ScenarioEnded) and self._is_only_run:
            return False  # the summary follows, with the same verdict and speed
        if line.topic is not Topic.CLUSTER:
            return _is_progress(event) or is_news(event, line)
        if not self._has_run_started:
            return True  # who leads, or why the command still waits
        is_step = isinstance(event, events.FactObserved) and event.fact.kind in _STEPS_OF_AN_ELECTION
        return not (is_step or self._has_injected_in_run)
