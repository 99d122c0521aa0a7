"""The logs of the user's own nodes in the dashboard."""

from dataclasses import replace

import pytest

from confman_tui.cluster.node_logs import LogSource, LogState, NodeLogLine
from confman_tui.cluster.node_usage import NodeUsage
from confman_tui.core.text.log_lines import LogLevel
from confman_tui.elections.events import ElectionEventKind, EventSource, LoggedEvent, RaftLibrary
from confman_tui.session.events import ElectionMeasured, LogSourcesChanged, NodesSampled, UnsavedLinesRead
from tests.support.election_stories import ORIGIN, plain_election
from tests.support.screen import open_screen
from tests.support.screen_story import NODES, START

pytestmark = pytest.mark.heavy


def sources(*states):
    return LogSourcesChanged(tuple(map(LogSource, NODES, states, strict=False)), START)


async def test_it_says_once_what_it_follows_and_shows_lines_and_marks(tmp_path):
    async with open_screen(tmp_path) as screen:
        followed = sources(*[LogState.COMMAND] * 3)
        line = NodeLogLine(START + 2.5, NODES[1], LogLevel.INFO, "Creating snapshot", marked=True)
        await screen.emit(followed, sources(LogState.COMMAND_FAILED), followed)
        await screen.emit(UnsavedLinesRead((line,)))
        await screen.drawn()
        assert sum("following the logs" in one.text for one in screen.app.state.log.lines) == 1
        assert "• snapshot" in screen.text()
        await screen.press("L")
        assert "Creating snapshot" in screen.text()


@pytest.mark.parametrize("state", [state for state in LogState if not LogSource("", state).is_followed])
async def test_without_logs_the_key_says_why_and_how_to_get_them(tmp_path, state):
    async with open_screen(tmp_path) as screen:
        memory = NodesSampled(START, (NodeUsage(NODES[0], 2**27, None),))
        await screen.emit(sources(*[state] * 3), memory)
        await screen.press("L")
        (toast,) = screen.toasts()
        assert toast.startswith("No log of :6100, :6200, :6300: ")


async def test_the_logs_name_the_node_that_they_lack(tmp_path):
    async with open_screen(tmp_path, (80, 24)) as screen:
        await screen.emit(sources(LogState.FILE, LogState.FILE, LogState.NO_FILE))
        await screen.press("L")
        assert "No log of :6300: the output does not go to a file." in screen.text()


async def test_an_election_shows_the_lines_that_its_record_lacks(tmp_path):
    with_lines = plain_election()
    logged = tuple(
        LoggedEvent(ORIGIN + event.at_s, event.node, event.kind, RaftLibrary.ETCD, event.line, event.term, event.peer)
        for event in with_lines.events
        if event.source is EventSource.LOG
    )
    earlier = LoggedEvent(ORIGIN - 9, logged[0].node, ElectionEventKind.TIMEOUT, RaftLibrary.ETCD, "an earlier one")
    recorded = replace(with_lines, events=tuple(replace(event, line="") for event in with_lines.events))
    async with open_screen(tmp_path) as screen:
        await screen.emit(UnsavedLinesRead(events=(earlier, *logged)), ElectionMeasured(recorded))
        await screen.press("W")
        assert screen.app.election_view.election == with_lines
        assert screen.app.state.elections == [recorded]


async def test_memory_alone_gets_no_graph_of_disk_space(tmp_path):
    async with open_screen(tmp_path) as screen:
        usage = tuple(NodeUsage(node, 2**27, None) for node in NODES)
        await screen.emit(NodesSampled(START, usage), NodesSampled(START + 1, usage))
        shown = ""
        for _ in range(4):
            await screen.drawn()
            shown += screen.text()
            await screen.press("t")
        assert "node memory" in shown
        assert "node disk space" not in shown
