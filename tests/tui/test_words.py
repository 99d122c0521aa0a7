"""What the screen says: offline, waiting, electing, at its limit; and strings of others as text."""

from dataclasses import replace

import pytest
from textual.geometry import Region

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.polling_mode import MonitoringIntervals
from confman_tui.cluster.states import STATE_TEXT, Fact, FactKind, NodeState
from confman_tui.history.write_verdict import Verification
from confman_tui.session.events import (
    ClusterChanged,
    FactObserved,
    Level,
    NoticeGiven,
    Phase,
    PhaseChanged,
    PollingModeChanged,
    ProgressMade,
    ScenarioEnded,
    ScenarioStarted,
    VerificationEnded,
    WritesAcknowledged,
)
from confman_tui.tui.charts.palette import STATE_GLYPHS
from tests.support import screen_story
from tests.support.screen import open_screen

HOSTILE = (
    "[red]red[/red]",
    "\x1b[2J\x1b]0;title\x07",
    "x" * 10_240,
    "שלום \u202eevil",
    "漢字" * 40,
    "[@click=app.quit]",
)


async def test_the_header_warns_of_unchecked_certificates(tmp_path):
    async with open_screen(tmp_path) as board:
        assert "insecure" not in board.text()
        await board.emit(replace(screen_story.configuration(demo=False), insecure=True))
        assert "insecure" in board.text()


async def test_the_offline_screen_lists_the_tried_addresses_and_the_next_steps(tmp_path):
    async with open_screen(tmp_path, found=False) as board:
        now = board.clock.now
        states = dict.fromkeys(range(3), NodeState.REFUSED)
        view = screen_story.view(now, leader=None, states=states, detail="[Errno 111] Connection refused")
        await board.emit(
            screen_story.configuration(demo=False),
            ClusterChanged(view, 0.0),
            PhaseChanged(Phase.OFFLINE, now, "Nothing answers at 127.0.0.1, ports 6100, 6200 and 6300."),
        )
        text = board.text()
        assert "No cluster connected" in text
        assert "Nothing listens at 127.0.0.1:6100, 127.0.0.1:6200, 127.0.0.1:6300" in text
        assert "--nodes" in text
        for way in ("d  start the demo cluster", "r  try again", "q  quit"):
            assert way in text
        await board.press("1")
        assert board.toasts() == ["There is no cluster; r tries again, d starts the demo cluster."]
        await board.press("r", "d")
        assert board.session.calls[-2:] == [("retry",), ("start_local_cluster",)]
        await board.pilot.resize_terminal(60, 20)
        await board.pilot.pause()
        board.app.draw()
        await board.pilot.pause()
        assert "start the demo cluster" in board.text()


async def test_a_refused_key_is_not_called_a_missing_cluster(tmp_path):
    async with open_screen(tmp_path) as board:
        refused = "401 from node1: the API key was refused; set CONFMAN_BENCH_API_KEY"
        await board.emit(PhaseChanged(Phase.OFFLINE, board.clock.now, refused))
        text = board.text()
        assert "This cluster is not in use" in text
        assert refused in text


@pytest.mark.parametrize("size", [(60, 20), (120, 40)])
async def test_a_note_hides_neither_keys_nor_the_newest_line_of_the_log(tmp_path, size):
    async with open_screen(tmp_path, size) as board:
        await board.emit(NoticeGiven(Level.WARNING, "the disk is full", board.clock.now))
        await board.pilot.pause()
        (note,) = board.app.screen.query("Toast")
        assert note.region.area
        regions = {
            pane.id: pane.region for pane in board.app.screen.query("#running, #last-event, #keys") if pane.display
        }
        assert "keys" in regions
        log = board.app.dashboard.log_pane
        if log.is_on_screen and log.region.area:
            regions["the log's newest lines"] = log.content_region._replace(height=3)
        for graph in board.app.screen.query("ThroughputGraph, LatencyGraph"):
            if graph.is_on_screen and graph.region.area and graph.region.right == size[0]:
                x, y, width, height = graph.region
                regions[f"now on {graph.id}"] = Region(x + width - 8, y, 8, height)
        assert len(regions) > 1
        assert not [name for name, region in regions.items() if region.overlaps(note.region)]


async def test_the_key_of_reviving_is_that_of_trying_again_when_offline(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.press("r")
        assert board.asked("retry") == []
        await board.emit(PhaseChanged(Phase.OFFLINE, board.clock.now, "gone"))
        await board.press("r")
        assert board.asked("retry") == [("retry",)]


async def test_waits_show_their_progress_and_the_way_out(tmp_path):
    async with open_screen(tmp_path) as board:
        now = board.clock.now
        await board.emit(PhaseChanged(Phase.SEEDING, now), ProgressMade(Phase.SEEDING, 2500, 10_000, 812.0, 9.2))
        text = board.text()
        assert "seeding" in text
        assert "2,500/10,000 keys" in text
        assert "━━━━────────────" in text
        assert "00:09 left" in text
        await board.press("s")
        assert board.asked("stop") == [("stop",)]
        await board.emit(PhaseChanged(Phase.VERIFYING, now), ProgressMade(Phase.VERIFYING, 10, 200, 80.0, 2.4))
        assert "checking acknowledged writes" in board.text()
        assert "10/200 keys" in board.text()


@pytest.mark.parametrize("verbose", [False, True])
async def test_the_header_shows_the_usual_polling_interval_only_if_verbose(tmp_path, verbose):
    async with open_screen(tmp_path, size=(160, 40), verbose=verbose) as board:
        now = board.clock.now
        await board.emit(PollingModeChanged(False, now, "", MonitoringIntervals()))
        assert ("polling every 250 ms" in board.text()) is verbose
        await board.emit(PollingModeChanged(True, now, "a request failed: refused", MonitoringIntervals()))
        assert "polling every 50 ms" in board.text()


async def test_a_resting_idle_check_claims_nothing_about_writes(tmp_path):
    async with open_screen(tmp_path) as board:
        now = board.clock.now
        await board.emit(replace(board.app.state.config, is_idle_check_resting=True))
        await board.emit(PhaseChanged(Phase.IDLE, now))
        await board.emit(screen_story.acknowledgements(now - 5, 200))
        assert "○ writes not checked" in board.text()
        await board.emit(screen_story.acknowledgements(now, 200))
        assert "● writes succeed (idle check)" in board.text()


async def test_writes_are_checked_by_acknowledgements_not_by_readiness(tmp_path):
    async with open_screen(tmp_path) as board:
        assert "no write traffic" in board.text()
        now = board.clock.now
        await board.emit(screen_story.acknowledgements(now, 200))
        assert "● writes succeed (idle check)" in board.text()
        await board.emit(ScenarioStarted("write-10u", now, 10, 15.0, 100, 1024))
        assert "● writes succeed  " in board.text()
        board.clock.now = now + 0.2
        await board.emit(ClusterChanged(screen_story.view(now + 0.2, leader=None, term=6), 0.0))
        assert "▲ writes wait for a leader" in board.text(), "no outage yet, and nothing goes through"
        await board.emit(ClusterChanged(screen_story.view(now + 0.2, term=6), 0.0))
        board.clock.now = now + 1.62
        window = WriteWindow(now, None, 0.05)
        await board.emit(WritesAcknowledged((), now + 1.62, window))
        assert "✕ WRITE DOWNTIME" in board.lines()[1]
        board.clock.now += 0.2  # it may have ended meanwhile
        await board.drawn()
        assert "write downtime ≥ 1.42 s" in board.lines()[board.app.dashboard.verdict.region.y]
        assert "★ :6100 leads" in board.text(), "a leader stands there all the while"


async def test_no_leader_says_why(tmp_path):
    async with open_screen(tmp_path) as board:
        now = board.clock.now
        states = {0: NodeState.NOT_READY, 1: NodeState.REFUSED, 2: NodeState.SILENT}
        await board.emit(ClusterChanged(screen_story.view(now, leader=None, term=9, states=states), 0.0))
        assert "no leader (term 9, no quorum: :6200 and :6300 unreachable)" in board.text()
        states = {1: NodeState.ELECTED, 2: NodeState.FOLLOWER}
        await board.emit(ClusterChanged(screen_story.view(now, leader=None, term=9, states=states), 0.0))
        assert "no leader (term 9, :6200 elected, not serving)" in board.text()


async def test_a_leader_that_was_not_given_is_named(tmp_path):
    async with open_screen(tmp_path, found=False) as board:
        now = board.clock.now
        two = screen_story.NODES[1:]
        strange = screen_story.view(now, leader=None, nodes=two, states={0: NodeState.FOLLOWER_OF_DEAD})
        named = replace(
            strange, nodes=tuple(replace(node, names_leader="http://127.0.0.1:7613") for node in strange.nodes)
        )
        await board.emit(screen_story.configuration(two, demo=False), PhaseChanged(Phase.FINDING, now))
        await board.emit(ClusterChanged(named, 0.0))
        assert "leader :7613 is not among --nodes" in board.lines()[1]
        assert "no leader" not in board.text().lower()
        assert "electing" not in board.text()
        assert board.text().count("leader :7613 is not among --nodes") == 2, "in the middle too"
        at_odds = (named.nodes[0], replace(named.nodes[1], names_leader="http://127.0.0.1:7614"))
        await board.emit(ClusterChanged(replace(named, nodes=at_odds), 0.0))
        assert "not among --nodes" not in board.text()


async def test_d_starts_the_demo_cluster_as_soon_as_every_node_refuses(tmp_path):
    async with open_screen(tmp_path, found=False) as board:
        now = board.clock.now
        await board.emit(screen_story.configuration(demo=False), PhaseChanged(Phase.FINDING, now))
        states = {0: NodeState.REFUSED, 1: NodeState.REFUSED, 2: NodeState.SILENT}
        await board.emit(ClusterChanged(screen_story.view(now, leader=None, states=states), 0.0))
        await board.press("d")
        assert board.asked("start_local_cluster") == [], "one of them may come to itself"
        refused = dict.fromkeys(range(3), NodeState.REFUSED)
        await board.emit(ClusterChanged(screen_story.view(now, leader=None, states=refused), 0.0))
        assert "d  start the demo cluster" in board.text()
        await board.press("d")
        assert board.asked("start_local_cluster") == [("start_local_cluster",)]


async def test_never_leader_for_a_node_that_does_not_serve(tmp_path):
    async with open_screen(tmp_path) as board:
        now = board.clock.now
        states = {0: NodeState.STALE_LEADER, 1: NodeState.ELECTED}
        await board.emit(ClusterChanged(screen_story.view(now, leader=None, term=9, states=states), 0.0))
        assert "LEADER" not in board.text()
        assert "⚠ :6100  stale leader" in board.text()
        assert "☆ :6200  elected, not serving" in board.text()


@pytest.mark.heavy
async def test_every_state_has_its_glyph_and_word_on_card_and_line(tmp_path):
    async with open_screen(tmp_path) as board:
        for size in ((120, 40), (80, 30)):
            await board.pilot.resize_terminal(*size)
            await board.drawn()
            for state in NodeState:
                leader = 0 if state is NodeState.LEADER else None
                view = screen_story.view(board.clock.now, leader=leader, states={0: state}, detail="why [bold]so")
                await board.emit(ClusterChanged(view, 0.0))
                word = "LEADER" if state is NodeState.LEADER else STATE_TEXT[state]
                assert f"{STATE_GLYPHS[state]} :6100  {word}" in board.text()


@pytest.mark.heavy
@pytest.mark.parametrize("size", [(60, 20), (200, 60)])
async def test_hostile_strings_are_text_everywhere(tmp_path, size):
    async with open_screen(tmp_path, size) as board:
        now = board.clock.now
        for string in HOSTILE:
            view = screen_story.view(now, leader=None, states={0: NodeState.UNKNOWN_SYSTEM}, detail=string)
            node = replace(view.nodes[1], names_leader=f"http://{string}", state=NodeState.FOLLOWER_OF_DEAD)
            await board.emit(
                ClusterChanged(replace(view, nodes=(view.nodes[0], node, view.nodes[2])), 0.0),
                FactObserved(Fact(FactKind.NODE_WRONG, now, screen_story.NODES[0], detail=string)),
                FactObserved(Fact(FactKind.LEADER_LOST, now, string, 6, string)),
                NoticeGiven(Level.ERROR, string, now),
                VerificationEnded(string, Verification(note=string)),
                ScenarioEnded(replace(screen_story.result("write-1u", 1, now, now + 1), note=string)),
                PhaseChanged(Phase.SEEDING, now, string),
            )
            text = board.text()
            assert "\x1b" not in text
            assert "\u202e" not in text
            assert len(board.lines()) == size[1]
        if size[0] >= 120:
            assert "[red]red[/red]" in " ".join(line.text for line in board.app.state.log.lines)
        await board.emit(PhaseChanged(Phase.OFFLINE, now, HOSTILE[1] + HOSTILE[2]))
        assert "\x1b" not in board.text()
        assert "␛[2J" in board.text()


@pytest.mark.parametrize("size", [(160, 45), (80, 24)])
async def test_a_run_that_lost_a_write_gets_no_tick(size, tmp_path):
    async with open_screen(tmp_path, size) as board:
        now = board.clock.now
        kept = screen_story.result("write-10u", 10, now, now + 30)
        marked = "write-10u" if size == (80, 24) else "write-10u   "  # in the verdict line, or in the table
        for lost, phantom, mark in ((0, 0, "✓"), (1, 0, "✗"), (0, 1, "✗")):
            verified = Verification(acknowledged=3088, checked=3088, lost=lost, phantom=phantom)
            await board.emit(ScenarioEnded(replace(kept, verification=verified)))
            assert f"{mark} {marked}" in board.text()
        verified = Verification(acknowledged=3088, checked=3088, diverged=1, nodes_read=3, nodes=3)
        await board.emit(ScenarioEnded(replace(kept, verification=verified)))
        assert f"✗ {marked}" in board.text()
        await board.emit(ScenarioEnded(screen_story.result("write-10u", 10, now, now + 30, failures=3100)))
        assert f"✗ {marked}" in board.text()


async def test_the_header_says_that_the_demo_cluster_waits_for_its_disks(tmp_path):
    async with open_screen(tmp_path, size=(160, 40)) as board:
        assert "demo cluster" in board.text()
        assert "fsync" not in board.text()
        await board.emit(replace(screen_story.configuration(demo=True), fsync=True))
        assert "demo cluster, fsync" in board.text()


@pytest.mark.parametrize("size", [(120, 40), (80, 30), (80, 24)], ids=["boxes", "lines", "chips"])
async def test_the_card_of_a_node_that_ended_by_itself_says_why_until_it_answers(size, tmp_path):
    async with open_screen(tmp_path, size=size) as board:
        away = screen_story.NODES[1]
        down = screen_story.view(board.clock.now, states={1: NodeState.REFUSED}, detail="connection refused")
        text = f"{away} exited unexpectedly"
        notice = NoticeGiven(Level.ERROR, text, board.clock.now, node=away, word="data damaged")
        await board.emit(notice, ClusterChanged(down, 0.0, news=True))
        assert "data damaged" in board.text()
        board.clock.now += 5
        await board.emit(ClusterChanged(screen_story.view(board.clock.now), 0.0, news=True))
        assert "data damaged" not in "".join(board.lines()[: board.app.dashboard.cards.region.bottom])


@pytest.mark.heavy
async def test_the_toast_on_unchecked_writes_calls_a_node_by_its_name(tmp_path):
    async with open_screen(tmp_path, (120, 40)) as board:
        board.app.state.names = NodeNames({node: f"node-{number}" for number, node in enumerate(screen_story.NODES, 1)})
        await board.emit(VerificationEnded("write-1u", Verification(5, unread=5, note="not read: :6100 (down)")))
        assert any("not read: node-1 (down)" in toast for toast in board.toasts())
