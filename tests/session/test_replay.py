"""A recording, its clock, and what stands in the session's place."""

import inspect
from dataclasses import replace
from typing import Any

import pytest

from confman_tui.core.errors import ResultsError
from confman_tui.elections.events import NO_CONTEXT
from confman_tui.faults.control import FaultRefusedError
from confman_tui.features.sweep.request import SweepRequest
from confman_tui.session.commands import SessionCommands
from confman_tui.session.event_log.recorded_events import RecordedEvents
from confman_tui.session.events import ElectionMeasured, Event, Level, NoticeGiven
from confman_tui.session.replay import REFUSAL_TEXT, SPEEDS, ReplayClock, ReplaySession
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.options.run_parameters import NextRuns
from confman_tui.settings.volume import SeedVolume
from tests.support.event_files import record
from tests.support.screen_story import START, election_run

STORY = list(election_run(START))


def notices(*times):
    """A notice at each of these."""
    return [(at, NoticeGiven(Level.INFO, f"at {at}", at)) for at in times]


def without_election_events(event):
    """The story's elections have no events, like those of earlier versions, so a replay adds them."""
    if isinstance(event, ElectionMeasured):
        return replace(event, election=replace(event.election, events=(), context=NO_CONTEXT, diagnosis=None))
    return event


def session_of(path):
    """A replay of that file, and the time that passes for the person."""
    recording, passed = RecordedEvents(path), [100.0]
    clock = ReplayClock(recording.start, recording.end, lambda: passed[0])
    return ReplaySession(recording, clock), clock, passed


def test_the_recording_begins_with_its_run(tmp_path):
    """Events from before say how things stood then; they are no idle time at the start."""
    recording = RecordedEvents(record(tmp_path, notices(10.0, 500.0, 520.0), started=500.0))
    assert (recording.start, recording.end, recording.duration_s) == (500.0, 520.0, 20.0)
    assert [line.at for line in recording.lines_after(recording.start)] == [520.0]


def test_a_recording_without_events_is_rejected(tmp_path):
    with pytest.raises(ResultsError, match="holds no event"):
        RecordedEvents(record(tmp_path, []))


def test_a_time_far_ahead_is_damage(tmp_path):
    recording = RecordedEvents(record(tmp_path, notices(10.0, 20.0, 30.0, 1e9)))
    assert recording.end == 30.0
    assert "a damaged part was left out" in recording.skipped_events_text


def test_an_impossible_event_is_counted_once(tmp_path):
    recording = RecordedEvents(record(tmp_path, notices(10.0, 11.0, 12.0)))
    for _ in range(2):
        with recording.skipping_if_impossible(*notices(11.0)[0]):
            raise ValueError("makes no sense")
    assert "a damaged part was left out" in recording.skipped_events_text


def test_events_are_due_when_the_clock_reaches_them(tmp_path):
    session, clock, passed = session_of(record(tmp_path, STORY))
    found = list(session.pop_due_events())
    assert {at for at, _ in found} == {START}
    for _ in range(4000):
        passed[0] += 0.0371
        found += session.pop_due_events()
    assert [(at, without_election_events(event)) for at, event in found] == STORY
    assert clock.ended
    assert list(session.pop_due_events()) == []


def test_seeking_skips_or_repeats_events(tmp_path):
    session, clock, _ = session_of(record(tmp_path, STORY))
    assert session.seek(START + 50) == START + 50
    assert list(session.pop_due_events()) == []
    session.seek(START + 40)
    clock.seek(START + 42)
    assert [at for at, _ in session.pop_due_events()] == [at for at, _ in STORY if START + 40 < at <= START + 42]


def test_the_clock_has_speeds_pauses_and_ends():
    passed = [7.0]
    clock = ReplayClock(1000.0, 1060.0, lambda: passed[0])
    passed[0] += 2
    assert clock() == 1002.0
    clock.pause()
    passed[0] += 50
    assert (clock(), clock.paused) == (1002.0, True)
    clock.pause(False)
    assert clock.change_speed(1)
    passed[0] += 3
    assert (clock(), clock.elapsed_s, clock.speed) == (1008.0, 8.0, 2.0)
    clock.seek(5000.0)
    assert (clock(), clock.ended) == (1060.0, True)
    clock.seek(-5.0)
    assert clock() == 1000.0
    passed[0] += 1e6
    assert clock() == 1060.0


def test_the_clock_has_no_other_speeds():
    clock = ReplayClock(0.0, 1.0, lambda: 0.0)
    while clock.change_speed(1):
        pass
    assert clock.speed == SPEEDS[-1] == 64.0
    while clock.change_speed(-1):
        pass
    assert clock.speed == SPEEDS[0] == 0.25


_QUIET = {
    "start",
    "report_tui_lag",
    "preview_fault",
    "preview_revive",
    "preview",
    "quit",
    "leftover_data_text",
    "is_finishing_checks",
    "is_awaiting_election",
    "join",
}
_ARGUMENTS: dict[str, tuple[Any, ...]] = {
    "confirm_seeding": (SeedVolume(1, 1),),
    "run_scenarios": (["write-10u"],),
    "choose_tier": ("large",),
    "configure": (NextRuns(),),
    "change_rate": (1.1,),
    "change_users": (1.1,),
    "begin": (SweepRequest((100,)),),
    "cause_fault": (FaultKind.KILL, "http://127.0.0.1:6100"),
}


def test_every_command_is_refused_by_a_notice(tmp_path):
    """A command that is added to the protocol is missing here until it is refused, too."""
    session, _, _ = session_of(record(tmp_path, STORY))
    said: list[Event] = []
    session.start(said.append)
    commands = {name for name, _ in inspect.getmembers(SessionCommands, inspect.isfunction) if name[0] != "_"}
    for name in sorted(commands - _QUIET):
        said.clear()
        getattr(session, name)(*_ARGUMENTS.get(name, ()))
        assert [event.text for event in said if isinstance(event, NoticeGiven)] == [REFUSAL_TEXT], name
    with pytest.raises(FaultRefusedError, match="This is a replay"):
        session.preview_fault(FaultKind.KILL, "http://127.0.0.1:6100")
    with pytest.raises(FaultRefusedError, match="This is a replay"):
        session.preview_revive()
    said.clear()
    session.quit()
    assert session.leftover_data_text() == ""
    assert said == []
