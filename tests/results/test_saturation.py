"""What the generator used, and that it was the limit, in the timeline, the table and the JSON."""

import csv
import json
from dataclasses import replace

import pytest

from confman_tui.commands.results_only import results_only
from confman_tui.core.errors import Bottleneck, ResultsError
from confman_tui.measurement.generator_use import GeneratorUse, MeanAndMax
from confman_tui.measurement.saturation import GeneratorBound, GeneratorSample
from confman_tui.presentation.tables.terminal import MAX_TABLE_WIDTH
from confman_tui.storage.files.scenario_json import scenario_document
from confman_tui.storage.files.summary import save_result
from confman_tui.storage.files.timeline_csv import TimelineWriter
from confman_tui.storage.runs.result_files import read_summary
from tests.support import result_samples
from tests.support.pages import in_pipe

BOUND = GeneratorBound(
    12, "the load thread used 97 % of a core", "--workers 1 or more, or fewer users", bottleneck=Bottleneck.GENERATOR
)
USE = GeneratorUse(
    gauges={
        "engine_cpu": MeanAndMax(0.9512, 0.97),
        "hub_lag_ms": MeanAndMax(1.25, 8.5),
        "in_flight": MeanAndMax(9.5, 10),
    },
    worker_cpu={"worker-1": MeanAndMax(0.5, 0.75)},
    node_cpu={result_samples.NODES[0]: MeanAndMax(0.25, 0.5)},
)
WATCHED = GeneratorSample(
    at=result_samples.START + 1,
    seconds=1.0,
    machine_cpu=0.654,
    program_cpu=1.2,
    conductor_lag_s=0.0015,
    screen_lag_s=0.004,
    node_cpu={result_samples.NODES[0]: 0.3, "http://elsewhere:1": 9.0},
)


def test_the_timeline_has_a_row_a_second_of_it(tmp_path):
    writer = TimelineWriter(tmp_path / "a.csv", result_samples.NODES)
    busy = result_samples.sample(0, worker_cpu={"worker-1": 0.5, "worker-2": 0.75}, worker_wait={"worker-1": 0.25})
    busy = replace(busy, engine_wait=0.05)
    writer.append_row(busy, result_samples.view(), [f"generator-bound: {BOUND.reason}"], generator=WATCHED)
    writer.append_row(result_samples.sample(1), generator=replace(WATCHED, machine_cpu=None, screen_lag_s=None))
    writer.append_row(result_samples.sample(2))
    path = writer.close()
    assert path is not None
    with path.open(newline="") as stream:
        first, second, third = csv.DictReader(stream)
    names = (
        *("engine_wait", "machine_cpu", "program_cpu", "worker_cpu_max", "worker_wait_max"),
        *("conductor_lag_ms", "screen_lag_ms"),
    )
    assert [first[name] for name in names] == ["0.050", "0.654", "1.200", "0.750", "0.250", "1.50", "4.00"]
    assert [second[name] for name in names] == ["", "", "1.200", "", "", "1.50", ""]
    assert [third[name] for name in names] == [""] * 7
    assert [first[f"cpu 127.0.0.1:{port}"] for port in (6100, 6200, 6300)] == ["0.300", "", ""]
    assert first["marks"] == "generator-bound: the load thread used 97 % of a core"
    assert None not in first


def test_the_table_says_whose_limit_it_was_and_what_to_do():
    lines = in_pipe(*[result_samples.result(generator_bound=BOUND), result_samples.result("write-1u")]).splitlines()
    note = " ".join(line.strip() for line in lines)
    assert "▲ write-10u: load generator at its limit, so this is not the cluster's limit → try --workers 1" in note
    assert "write-10u: limited for 12 s: the load thread used 97 % of a core" in note
    assert "write-1u: load generator at its limit" not in note
    assert max(map(len, lines)) <= MAX_TABLE_WIDTH


def test_the_json_holds_the_verdict_and_the_means():
    document = scenario_document(result_samples.result(generator=USE, generator_bound=BOUND))
    assert document["generator_bound"] == {
        "seconds": 12,
        "reason": BOUND.reason,
        "advice": BOUND.advice,
        "since": None,
        "bottleneck": "generator",
    }
    generator = document["generator"]
    assert generator["engine_cpu"] == {"mean": 0.9512, "max": 0.97}
    assert generator["screen_lag_ms"] is None
    assert generator["node_cpu"] == {result_samples.NODES[0]: {"mean": 0.25, "max": 0.5}}
    assert generator["worker_cpu"] == {"worker-1": {"mean": 0.5, "max": 0.75}}
    nobody = scenario_document(result_samples.result())
    assert nobody["generator_bound"] is None
    assert nobody["generator"] is None


def test_it_is_read_back_from_the_file(tmp_path):
    chosen = result_samples.settings_for(tmp_path)
    saved = save_result(result_samples.result(generator=USE, generator_bound=BOUND), chosen, result_samples.CLUSTER)
    path = tmp_path / "small-write-10u_summary.json"
    back = read_summary(path)[0]
    assert (back.generator, back.generator_bound) == (USE, BOUND)
    assert saved.generator_bound == BOUND
    assert "▲ load generator at its limit for 12 s" in results_only(tmp_path)


@pytest.mark.parametrize(
    "change",
    [
        {"generator_bound": {"seconds": "many", "reason": "", "advice": ""}},
        {"generator_bound": {"seconds": 3}},
        {"generator_bound": 3},
        {"generator": {"engine_cpu": {"mean": "x", "max": 1}}},
        {"generator": {"engine_cpu": 3}},
        {"generator": {"node_cpu": [1]}},
        {"generator": []},
    ],
)
def test_a_damaged_one_is_refused_in_a_sentence(change, tmp_path):
    save_result(result_samples.result(generator=USE), result_samples.settings_for(tmp_path), result_samples.CLUSTER)
    path = tmp_path / "small-write-10u_summary.json"
    path.write_text(json.dumps({**json.loads(path.read_text()), **change}))
    with pytest.raises(ResultsError, match=r"left out|contains invalid values"):
        read_summary(path)


def test_a_summary_of_an_earlier_version_is_still_read(tmp_path):
    save_result(result_samples.result(generator=USE), result_samples.settings_for(tmp_path), result_samples.CLUSTER)
    path = tmp_path / "small-write-10u_summary.json"
    document = json.loads(path.read_text())
    del document["generator"], document["generator_bound"]
    path.write_text(json.dumps(document))
    assert read_summary(path)[0].generator is None
