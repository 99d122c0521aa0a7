"""Follows the events of a running trial, for the live view of a hunt."""

from __future__ import annotations

from dataclasses import replace

from confman_tui.presentation.graphs.of_trial import TrialLoad
from confman_tui.results.timeline.run_timeline import elected_at
from confman_tui.session.events import (
    ElectionMeasured,
    Event,
    FaultCaused,
    Phase,
    PhaseChanged,
    SampleRecorded,
    ScenarioStarted,
)


class TrialActivity:
    def __init__(self) -> None:
        self.text = "starting"
        self.load = TrialLoad()

    def take(self, event: Event) -> bool:
        """Return whether the event has changed `text` or `load`."""
        load = self.load
        match event:
            case PhaseChanged(phase=phase) if phase not in (Phase.IDLE, Phase.CLOSED):
                self.text = str(phase)
            case ScenarioStarted():
                self.load = TrialLoad(event.at)
            case SampleRecorded():
                began = load.began if load.seconds else event.sample.start  # the first request is the zero of all times
                self.load = replace(load, began=began, seconds=(*load.seconds, event.sample))
            case FaultCaused(fault):
                self.load = replace(load, faults=(*load.faults, fault))
            case ElectionMeasured(election) if election.new_leader is not None and not election.stalled:
                self.load = replace(load, elected_at={**load.elected_at, election.origin: elected_at(election)})
            case _:
                return False
        return True
