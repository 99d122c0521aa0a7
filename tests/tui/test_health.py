"""Health in the dashboard and in `watch`."""

import re
from dataclasses import replace

import pytest

from confman_tui.clients.metrics.activity import Durations, HealthMetrics, NodeActivity, NodeScrape
from confman_tui.cluster.health.assessment import assess
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.cluster.health.tracker import HealthTracker
from confman_tui.cluster.states import Fact, FactKind
from confman_tui.presentation.tables.health_tables import findings_history_table
from confman_tui.session.events import ClusterChanged, Event, FactObserved, MetricsScraped, Phase, PhaseChanged
from confman_tui.session.monitors.health_monitor import HealthMonitor
from confman_tui.systems.builtin.etcd_health import LIMITS
from confman_tui.systems.vitals import Alarm, Vitals
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.layout import Contents, plan_layout
from confman_tui.tui.nodes.grid_values import NodeValues
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.ui_state import initial_state
from confman_tui.tui.state.updates import apply
from confman_tui.tui.time_series.store import History
from confman_tui.tui.widgets.cards import NodeCard
from tests.support.health import URLS, poll_of, view_of
from tests.support.screen import open_screen


def assessed(now, alarms=()):
    """The events of three seconds of an etcd cluster with 100 commits a second."""
    events: list[Event] = []
    monitor = HealthMonitor(HealthTracker(LIMITS), events.append)
    for second in range(3):
        at = now - 2 + second
        for place in range(3):
            monitor.tracker.record_poll(
                poll_of(place, Vitals("3.5", 100 * second, 100 * second, 2**30, alarms=alarms), at)
            )
            monitor.tracker.record_scrape(NodeScrape(URLS[place], at, health=HealthMetrics(2.0, 50, 2.0, 2**31)))
        monitor.refresh(view_of("Lff", at))
    return events


@pytest.mark.heavy
async def test_header_cards_and_dialog_show_an_alarm(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.emit(*assessed(board.clock.now))
        await board.drawn()
        for expected in ("healthy, tolerates 1 more failure", "n1  LEADER", "lag 0 · db 1 GB", "│n3 "):
            assert expected in board.text()
        await board.emit(*assessed(board.clock.now, (Alarm("NOSPACE", "1"),)))
        await board.drawn()
        assert "WRITES BLOCKED: NOSPACE" in board.lines()[1]
        assert "NOSPACE" in board.lines()[board.app.dashboard.cards.region.y + 1]
        await board.press("m")
        await board.drawn()
        assert "unavailable: NOSPACE alarm on n2 blocks all writes" in board.text()
        await board.press("m")
        assert board.at_home()


@pytest.mark.heavy
async def test_a_member_that_catches_up_says_so_and_is_not_counted(tmp_path):
    async with open_screen(tmp_path) as board:
        *_, latest = assessed(board.clock.now)
        *others, last = latest.health.members
        last = replace(last, evidence=replace(last.evidence, progresses=None, catching_up=True))
        await board.emit(replace(latest, health=assess(board.clock.now, [*others, last], has_leader=True)))
        await board.drawn()
        assert "▲ n3 catching up, tolerates 0 more failures" in board.lines()[0]
        assert "catching up" in board.text()
        await board.press("m")
        await board.drawn()
        assert "n3 catching up: 2 of 3 voters up" in board.text()
        await board.press("m", "e")
        await board.drawn()
        assert "A drill needs every node: n3 is catching up" in board.text()


@pytest.mark.heavy
@pytest.mark.parametrize("watches", [False, True])
async def test_the_members_dialog_asks_for_data_hashes_and_shows_the_result(tmp_path, watches):
    async with open_screen(tmp_path, read_only=watches) as board:
        *_, latest = assessed(board.clock.now)
        await board.emit(replace(latest, health=replace(latest.health, data_comparison="the hashes differ")))
        await board.press("m")
        await board.drawn()
        await board.press("h")
        assert ("compare_data",) in board.session.calls
        assert "the hashes differ" in board.text()


@pytest.mark.heavy
@pytest.mark.parametrize(("size", "pages"), [((80, 24), 3), ((120, 40), 2)])
async def test_a_watch_has_the_member_table_and_four_graphs(tmp_path, size, pages):
    async with open_screen(tmp_path, size, read_only=True) as board:
        await board.emit(*assessed(board.clock.now))
        seen = ""
        for _ in range(pages):
            await board.drawn()
            seen += board.text()
            await board.press("t")
        for expected in ("1 GB / 2 GB (50%)", "commits/s", "0 _", "replication lag", "WAL fsync p99", "database size"):
            assert expected in seen
        titles = re.findall("commits/s|lag per follower|ping|WAL fsync p99|database size", seen)
        assert titles[:5] == ["commits/s", "lag per follower", "ping", "WAL fsync p99", "database size"]
        assert seen.count("in this period") <= 1, "only the ping has no data"


@pytest.mark.heavy
@pytest.mark.parametrize(("back", "title"), [("Lff", "the nodes respond again"), ("Lfx", "2 of 3 nodes respond again")])
async def test_an_unreachable_cluster_is_named_once_and_its_return_in_plain_words(tmp_path, back, title):
    events: list[Event] = []
    monitor = HealthMonitor(HealthTracker(LIMITS), events.append)
    async with open_screen(tmp_path) as board:
        view = view_of("xxx", board.clock.now)
        monitor.refresh(view)
        await board.emit(ClusterChanged(view, 0.0), *events, PhaseChanged(Phase.OFFLINE, board.clock.now))
        await board.drawn()
        header = " ".join(board.lines()[:2])
        assert re.findall("(?i)unavailable|unreachable|offline|unknown", header) == ["unreachable"]
        monitor.refresh(view_of(back, board.clock.now + 1))
        await board.emit(events[-1])
        assert board.app.state.log.lines[-1].titles == (title,)


def test_a_watch_fits_every_screen():
    for width in (40, 60, 80, 120, 200):
        for height in range(8, 70):
            for nodes, members in ((1, 0), (1, 5), (3, 3), (5, 5), (9, 0), (9, 9), (3, 64)):
                made = plan_layout(width, height, Contents(nodes, read_only=True, members=members))
                assert made.rows <= height, (width, height, nodes, members)


@pytest.mark.parametrize(("members", "cleared"), [("Lff", True), ("Lfx", False)])
def test_a_slow_disk_is_not_called_cleared_when_its_member_goes_down(members, cleared):
    events: list[Event] = []
    monitor, state = HealthMonitor(HealthTracker(LIMITS), events.append), initial_state([])
    record = HealthRecord()
    for at, fsync_ms, view in ((100.0, 40.0, "Lff"), (101.0, 2.0 if cleared else 40.0, members)):
        monitor.tracker.record_scrape(
            NodeScrape(URLS[2], at, health=HealthMetrics(fsync_ms, 50, fsync_ms, 2**31, fsync_period_s=60.0))
        )
        record.add(monitor.refresh(view_of(view, at)))
        apply(state, events[-1], at)
    assert findings_history_table(record).rows[0][3] == ("cleared" if cleared else "not seen to clear")
    assert "WAL fsync p99 is 40.0 ms over 60 s" in state.log.lines[0].text
    assert not any(line.text.startswith("Cleared") for line in state.log.lines), "a warning is said once"


def test_events_from_before_the_member_list_was_read_get_member_names():
    state = initial_state([])
    apply(state, FactObserved(Fact(FactKind.LEADER_SERVING, 90.0, URLS[0], 2)), 90.0)
    assert state.log.lines[0].text == "127.0.0.1:6100 leads, term 2"
    for event in assessed(100.0):
        apply(state, event, 100.0)
    assert state.log.lines[0].text == "n1 leads, term 2"


@pytest.mark.heavy
async def test_no_card_says_follower_while_the_leader_matches_no_member(tmp_path):
    async with open_screen(tmp_path) as board:
        await board.emit(ClusterChanged(replace(view_of("fff", board.clock.now), leader="a stranger"), 0.0))
        await board.drawn()
        assert board.text().count("role unknown") == 3, board.text()


def test_the_node_view_marks_a_slow_disk_only_on_its_own_node():
    events: list[Event] = [ClusterChanged(view_of("Lff"), 0.0005)]
    monitor = HealthMonitor(HealthTracker(LIMITS), events.append)
    for url, fsync_ms in zip(URLS, (2.0, 2.0, 40.0), strict=False):
        metrics = HealthMetrics(fsync_ms, 50, fsync_ms, 2**31, fsync_period_s=60.0)
        monitor.tracker.record_scrape(NodeScrape(url, 100.0, health=metrics))
    monitor.refresh(view_of("Lff"))
    state = initial_state([])
    for event in events:
        apply(state, event, 100.0)

    marked = []
    for url in URLS[:3]:
        groups = NodeValues(Frame(state, History(), 100.0), url, ThemeStyles(dark=True)).groups()
        marked += [(url, cell.name) for group in groups for cell in group if "▲" in cell.value]

    assert marked == [(URLS[2], "fsync p99")]


@pytest.mark.heavy
async def test_a_card_that_warns_of_slow_fsyncs_does_not_show_a_fast_mean(tmp_path):
    async with open_screen(tmp_path, (200, 50)) as board:
        now = board.clock.now
        events: list[Event] = [ClusterChanged(view_of("Lff", now), 0.0005)]
        monitor = HealthMonitor(HealthTracker(LIMITS), events.append)
        activity = NodeActivity(now - 2, now, flushes=Durations(10, 6.0, 0.5, 1.0))
        for url, p99_ms in zip(URLS, (2.0, 2.0, 40.0), strict=False):
            scrape = NodeScrape(url, now, activity=activity, health=HealthMetrics(p99_ms, 50, p99_ms, 2**31))
            monitor.tracker.record_scrape(scrape)
            events.append(MetricsScraped(scrape))
        monitor.refresh(view_of("Lff", now))
        await board.emit(*events)
        await board.drawn()
        cards = [card.render().plain for card in board.app.dashboard.query(NodeCard)]
    said = [("slow fsync" in card, "fsync 0.6 ms" in card) for card in cards]
    assert said == [(False, True), (False, True), (True, False)]
