"""A series, a sweep and a capacity search from their command lines, with Locust's users. Their logic is tested in a
simulation, in ``tests/session/running/test_series.py``."""

import json
import re

import pytest

from confman_tui.core.errors import EXIT_INTERRUPTED
from tests.support.confman_server import Server
from tests.support.hosted_program import hosted, run_hosted

pytestmark = pytest.mark.heavy


@pytest.fixture
def server():
    with Server() as server:
        yield server


def test_a_series_cut_short_by_a_signal_reports_what_it_has(server, tmp_path):
    flags = ["--headless", "--nodes", server.url, "--scenario", "read-1u", "--users", "1,2,3,4,5,6", "--step", "1"]
    with hosted([*flags, "--json"], tmp_path) as program:
        program.wait_said("step 2 of 6")
        assert program.interrupt() == EXIT_INTERRUPTED, program.said()
    (series,) = json.loads(program.printed())["series"]
    assert (series["points"][0]["value"], series["stopped_early"]) == (1, True)
    assert server.control(values=True)["values"] == {}


def test_a_sweep_reads_and_writes_at_its_size(server, tmp_path):
    ended = run_hosted(["sweep", "--nodes", server.url, "--entries", "120", "--duration", "400ms", "--json"], tmp_path)
    assert ended.returncode == 0, ended.stderr
    (series,) = json.loads(ended.stdout)["series"]
    (point,) = series["points"]
    assert [(result["name"], result["entries_before"]) for result in point["results"]] == [
        ("read-1u", 120),
        ("write-1u", 120),
    ]
    assert server.control(values=True)["values"] == {}


def test_a_capacity_search_keeps_below_its_max_rate_and_is_saved(server, tmp_path, run_here):
    line = "capacity --scenario write-1u --step 1 --max-rate 20 --threshold write.p(99)<60s --workers 0"
    ended = run_hosted([*line.split(), "--nodes", server.url, "--json"], tmp_path)
    (search,) = json.loads(ended.stdout)["series"]
    assert max(trial["rate"] for trial in search["capacity"]["trials"]) == 20
    shown = run_here(["runs", "show", search["run_id"]]).stdout
    assert all(re.search(rf"(?m)^\d+ .* {trial['rate']} ", shown) for trial in search["capacity"]["trials"])
    assert server.control(values=True)["values"] == {}
