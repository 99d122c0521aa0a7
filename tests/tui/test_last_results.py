"""A reopened dashboard shows the last saved result of each scenario on its cluster."""

from dataclasses import replace

import pytest

from confman_tui.results.manifest import ClusterInfo
from confman_tui.session.events import Phase, PhaseChanged
from confman_tui.tui.saved_runs.last_results import find_last_results
from confman_tui.tui.saved_runs.run_dialogs import OpenedScenario
from confman_tui.tui.widgets.row_fields import age_text
from tests.support.screen import open_screen
from tests.support.screen_runs import keep, result
from tests.support.screen_story import NODES, START, configuration

OWN = replace(configuration(demo=False), system="Confman")
DEMO = replace(OWN, demo=True)
OTHER_NODES = tuple(node.replace(":6", ":7") for node in NODES)


def save(folder, name="write-10u", age_s=7200, **changes):
    changes.setdefault("cluster", ClusterInfo(nodes=NODES))
    return keep(folder, result(name, START - age_s, election=False), **changes).id


def found_ids(folder, config=OWN):
    found = find_last_results(folder, config, {"write-10u", "read-10u"}, lambda: True)
    return {name: found[name].run_id for name in found}


@pytest.mark.parametrize(
    "changes",
    [
        {"cluster": ClusterInfo(nodes=OTHER_NODES)},
        {"cluster": ClusterInfo(nodes=NODES, system="etcd")},
        {"cluster": ClusterInfo(nodes=NODES, demo=True)},
        {"parent": "a-series"},
        {"complete": False},
    ],
    ids=range(5),
)
def test_a_later_run_of_another_cluster_a_step_or_an_unfinished_run_is_passed_over(tmp_path, changes):
    last = save(tmp_path)
    save(tmp_path, age_s=60, **changes)
    assert found_ids(tmp_path) == {"write-10u": last}


def test_the_latest_run_counts_whatever_the_version_and_the_order_of_the_nodes(tmp_path):
    save(tmp_path)
    last = save(tmp_path, age_s=60, cluster=ClusterInfo(nodes=NODES[::-1], system="etcd", server_version="3.4"))
    save(tmp_path, age_s=90, cluster=ClusterInfo(nodes=NODES, system="etcd"))
    assert found_ids(tmp_path, replace(OWN, system="etcd 3.5.16")) == {"write-10u": last}


def test_a_demo_is_known_by_how_it_was_started_and_not_by_its_ports(tmp_path):
    last = save(tmp_path, cluster=ClusterInfo(nodes=OTHER_NODES, demo=True))
    assert found_ids(tmp_path, DEMO) == {"write-10u": last}
    for other in (replace(DEMO, launch="net10.0"), replace(DEMO, rtt_ms=20), replace(DEMO, nodes=NODES[:1])):
        assert not found_ids(tmp_path, other)


@pytest.mark.parametrize("pattern", ["run.json", "*summary.json"])
@pytest.mark.parametrize("content", [b"", b"[1]", b'{"kind": 7}', b"\xff\xfe{"])
def test_a_broken_run_is_passed_over(tmp_path, pattern, content):
    last = save(tmp_path)
    (file,) = (tmp_path / "runs" / save(tmp_path, age_s=60)).glob(pattern)
    file.write_bytes(content)
    (tmp_path / "runs" / "notes.txt").touch()
    assert found_ids(tmp_path) == {"write-10u": last}


def test_a_search_finds_nothing_without_a_folder_or_once_it_is_not_wanted(tmp_path):
    assert not found_ids(tmp_path)
    save(tmp_path)
    assert not find_last_results(tmp_path, OWN, {"write-10u"}, lambda: False)


def test_an_age_has_its_largest_unit():
    ages = [age_text(seconds) for seconds in (-5, 59.9, 60, 7199, 86_400 * 400)]
    assert ages == ["0 s ago", "59 s ago", "1 min ago", "1 h ago", "400 d ago"]


async def searched(board):
    await board.app.workers.wait_for_complete()
    await board.drawn()


@pytest.mark.heavy
async def test_saved_rows_have_their_age_open_their_run_and_are_no_results_of_the_session(tmp_path):
    names = ("write-1u", "write-10u", "read-1u", "read-10u", "mixed-10u")
    ids = [save(tmp_path, name) for name in names]
    async with open_screen(tmp_path, (80, 24)) as board:
        await board.emit(PhaseChanged(Phase.SEEDING, START), OWN)
        await searched(board)
        assert "ago" not in board.text(), "no file is read while the session is busy"
        await board.emit(PhaseChanged(Phase.IDLE, START))
        await searched(board)
        assert board.text().count("1 h ago") == 5
        state = board.app.state
        assert (state.last_result, state.last_row_of_any_session, state.has_failed_verdict) == (None, None, False)

        await board.press("down", "enter")
        await searched(board)
        assert isinstance(board.app.screen, OpenedScenario)
        assert board.app.screen.saved_run.stored.id == ids[1]
        await board.press("escape")

        await board.after_a_run()
        await searched(board)
        assert board.text().count("1 h ago") == 4
        assert "ago" not in next(line for line in board.lines() if "│ ›1" in line)

        await board.emit(PhaseChanged(Phase.SEEDING, START), replace(OWN, nodes=OTHER_NODES))
        assert [row.name for row in state.shown_rows] == ["write-1u"]
