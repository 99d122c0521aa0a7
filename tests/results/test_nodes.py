"""Where reads went and how each node did: as JSON and back, in the table, in a series' CSV, in the comparison."""

import csv
import json
from dataclasses import replace

import pytest

from confman_tui.core.errors import ResultsError
from confman_tui.presentation.tables.result_notes import read_distribution_notes
from confman_tui.presentation.tables.run_tables import member_requests_table
from confman_tui.settings.scenarios import ReadRouting
from confman_tui.storage.files.scenario_json import scenario_document
from confman_tui.storage.files.series_files import save_series
from confman_tui.storage.files.summary import save_result
from confman_tui.storage.runs.result_files import read_summary
from tests.support import result_samples
from tests.support.pages import in_pipe


def test_the_members_behind_a_balancer_are_saved_and_tabulated(tmp_path):
    saved = result_samples.result(outcome=result_samples.through_balancer())
    assert [(one["member"], one["failed"]) for one in scenario_document(saved)["by_member"]] == [(None, 12), ("n1", 0)]
    save_result(saved, result_samples.settings_for(tmp_path), result_samples.CLUSTER)
    back = read_summary(tmp_path / "small-write-10u_summary.json")[0]
    assert [row[:4] for row in member_requests_table(back).rows] == [
        ("(unknown)", "0", "12", "12"),
        ("n1", "0", "1,320", "0"),
    ]
    assert not member_requests_table(result_samples.result())


def test_each_node_has_its_metrics_and_they_add_up():
    document = scenario_document(
        result_samples.result("mixed-10u", outcome=result_samples.read_by_node(), reads=ReadRouting.FOLLOWERS)
    )
    assert document["reads"] == "followers"
    first, second, third = document["by_node"]
    assert first == {
        "node": result_samples.NODES[0],
        "requests": 900,
        "failed": 0,
        "reads": 900,
        "writes": 0,
        "reads_failed": 0,
        "writes_failed": 0,
        "rps": 60.0,
        "backlog": 0,
        "p50_us": 2_000,
        "p99_us": 9_000,
    }
    assert (second["reads"], second["writes"], third["requests"], third["failed"]) == (0, 40, 300, 10)
    assert sum(held["rps"] for held in document["by_node"]) == pytest.approx(document["rps"], abs=0.002)
    assert {held["node"]: held["requests"] for held in document["by_node"]} == document["per_node"]


def test_saved_results_are_read_back(tmp_path):
    for name, reads in (("read-10u", ReadRouting.ENTRY), ("write-10u", None)):
        saved = save_result(
            result_samples.result(name, outcome=result_samples.read_by_node(), reads=reads),
            result_samples.settings_for(tmp_path),
            result_samples.CLUSTER,
        )
        back = read_summary(tmp_path / f"small-{name}_summary.json")[0]
        assert back == replace(saved, outcome=replace(saved.outcome, files=()))
        assert back.reads is reads


def test_a_summary_of_an_earlier_version_has_none(tmp_path):
    save_result(
        result_samples.result(reads=ReadRouting.ALL), result_samples.settings_for(tmp_path), result_samples.CLUSTER
    )
    path = tmp_path / "small-write-10u_summary.json"
    document = json.loads(path.read_text())
    del document["reads"], document["by_node"]
    path.write_text(json.dumps(document))
    back = read_summary(path)[0]
    assert (back.reads, back.outcome.by_node) == (None, ())


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("reads", "nowhere"),
        ("reads", 5),
        ("by_node", [{}]),
        ("by_node", 3),
        ("by_node", [{"node": "a", "reads": 1, "reads_failed": 2, "writes": 0, "writes_failed": 0}]),
    ],
)
def test_a_summary_with_other_things_there_is_refused(tmp_path, name, value):
    save_result(result_samples.result(), result_samples.settings_for(tmp_path), result_samples.CLUSTER)
    path = tmp_path / "small-write-10u_summary.json"
    path.write_text(json.dumps({**json.loads(path.read_text()), name: value}))
    with pytest.raises(ResultsError, match="so it is left out"):
        read_summary(path)


def test_the_table_names_the_nodes_where_it_matters():
    def note(reads, users):
        return read_distribution_notes(
            result_samples.result("r", outcome=result_samples.read_by_node(), reads=reads, users=users)
        )

    shares = "127.0.0.1:6100 75.0 %, 127.0.0.1:6300 25.0 %"
    assert note(ReadRouting.ALL, 10) == note(None, 1) == []
    assert note(ReadRouting.ALL, 1) == [f"reads from {shares}"]
    assert note(ReadRouting.FOLLOWERS, 10) == [f"reads from the followers: {shares}"]
    assert "r: reads from the leader: " + shares in in_pipe(
        *[result_samples.result("r", outcome=result_samples.read_by_node(), reads=ReadRouting.LEADER)]
    )
    one = replace(result_samples.read_by_node(), by_node=result_samples.read_by_node().by_node[:1])
    assert read_distribution_notes(result_samples.result("r", outcome=one, reads=ReadRouting.ALL, users=1)) == [
        "reads from 127.0.0.1:6100"
    ]


def test_a_series_rows_say_where_reads_went(tmp_path):
    series = result_samples.user_series({1: 100, 10: 800})
    points = tuple(
        replace(point, results=tuple(replace(result, reads=ReadRouting.LEADER) for result in point.results))
        for point in series.points
    )
    save_series(replace(series, points=points), result_samples.settings_for(tmp_path), result_samples.CLUSTER)
    with (tmp_path / "small-read-10u_users.csv").open(encoding="utf-8", newline="") as stream:
        assert [row["reads"] for row in csv.DictReader(stream)] == ["leader", "leader"]
