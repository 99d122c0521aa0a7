"""The lane of reads."""

from confman_tui.checks.reads.analysis import ReadGuarantee, StaleRead
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.states import NodeState
from confman_tui.session.events import ClusterChanged, RegistersRead
from confman_tui.tui.charts.axis import TimeWindow
from confman_tui.tui.charts.graphs import PlotView
from confman_tui.tui.charts.lanes import FRESH_GLYPH, REFUSED_GLYPH, STALE_GLYPH, Grid, Lanes, reads_lane
from confman_tui.tui.time_series.reads import ReadStore
from confman_tui.tui.time_series.store import History
from tests.support.chart_history import NODES, T0, view

GRID = Grid(T0, 1.0, 20)


def stale(at, age_s):
    return StaleRead("r", NODES[1], NODES[1], at, 1, 2, (ReadGuarantee.FRESH,), age_s, 0.01)


def seen(*events):
    store = ReadStore()
    for event in events:
        store.add(event)
    return store


def lane(*events, grid=GRID):
    return "".join(glyph for glyph, _ in reads_lane(grid, seen(*events))).replace("\u00a0", " ")


def test_fresh_stale_and_refused_reads_look_different():
    counts = ((T0 + 1, 3, 0, 2), (T0 + 2, 5, 1, 2), (T0 + 3, 0, 0, 1))
    assert lane(RegistersRead(counts, T0 + 4)).rstrip() == f" {FRESH_GLYPH}{STALE_GLYPH}{REFUSED_GLYPH}"


def test_a_stale_stretch_says_how_old_its_oldest_value_was():
    counts = tuple((T0 + 2 + number, 0, 1, 0) for number in range(6))
    events = [RegistersRead(counts, T0 + 9, oldest=stale(T0 + 3, 0.2)), RegistersRead((), T0 + 9, stale(T0 + 5, 1.23))]
    assert lane(*events).strip() == "1.23 s".center(6, STALE_GLYPH)
    long_stretch = RegistersRead(tuple((T0 + n / 10, 0, 1, 0) for n in range(60)), T0, stale(T0, 1.23))
    assert "stale by 1.23 ± 0.01 s" in lane(long_stretch, grid=Grid(T0, 0.1, 200))


def test_a_copy_stays_as_it_is():
    store = seen(RegistersRead(((T0 + 1, 1, 0, 0),), T0 + 1))
    kept = store.copy()
    store.add(RegistersRead(((T0 + 2, 0, 1, 0),), T0 + 2, stale(T0 + 2, 0.5)))
    assert kept.stalest_read(T0, T0 + 9) is None
    assert [one.stale for one in kept.per_cell(T0, 1.0, 4)] == [0, 0, 0, 0]
    assert store.stalest_read(T0, T0 + 9) == stale(T0 + 2, 0.5)


def test_reads_have_a_lane_only_where_they_are_checked():
    history = History()
    history.apply(ClusterChanged(view(T0, *[NodeState.FOLLOWER] * 3), 0.0))
    names = NodeNames(dict(zip(NODES, ("a", "b", "c"), strict=True)))

    shown = PlotView(TimeWindow(60.0).axis(T0 + 5), GRID, history, names, [None] * GRID.cells, [None] * GRID.cells)

    def labels(**more):
        return [label for label, _, _ in Lanes(**more).rows(shown)]

    assert labels() == ["a", "b", "c", "writes", "term"]
    assert labels(expects_reads=True) == ["a", "b", "c", "writes", "reads", "term"]
    history.apply(RegistersRead(((T0 + 1, 1, 0, 0),), T0 + 1))
    assert labels() == ["a", "b", "c", "writes", "reads", "term"]
    assert labels(reads_borrow_lane=True) == ["a", "b", "c", "writes", "reads"]
    assert labels(reads=False) == ["a", "b", "c", "writes", "term"]
    assert labels(reads_borrow_lane=True, terms=False) == ["a", "b", "c", "writes"]
    history.apply(RegistersRead(((T0 + 2, 0, 1, 0),), T0 + 2))
    assert labels(reads_borrow_lane=True, terms=False) == ["a", "b", "c", "reads"]
