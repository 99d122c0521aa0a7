"""Which thresholds each command refuses, and which it checks."""

from dataclasses import replace

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.results.thresholds.grammar import parse
from confman_tui.results.thresholds.selection import thresholds_for_run, thresholds_for_watch, validate_thresholds
from confman_tui.settings import resolve
from confman_tui.settings.workload import Workload

READS = Workload.put_get(0.0)
WRITES = Workload.put_get(1.0)
LOCUSTFILE = replace(Workload.put_get(0.5), locustfile="/a.py")
READ_SEARCH = {"scenario": ["read-10u"]}


def is_refused(command, flags, environ):
    resolved = resolve(command, flags, environ)
    try:
        validate_thresholds(resolved)
    except UsageError:
        return True
    return False


@pytest.mark.parametrize(
    ("command", "flags", "text", "as_flag", "in_environment"),
    [
        pytest.param("watch", {}, "elections.count==0", False, False, id="watch sees elections"),
        pytest.param("watch", {}, "write.p(99)<50ms", True, False, id="watch sends no load"),
        pytest.param("capacity", {}, "write.p(99)<50ms", False, False, id="a search has latencies"),
        pytest.param("capacity", {}, "elections.serving.max<2s", True, False, id="a search times no election"),
        pytest.param("capacity", {}, "downtime.max<1s", False, False, id="a search that writes"),
        pytest.param("capacity", READ_SEARCH, "downtime.max<1s", True, False, id="a search that only reads"),
        pytest.param("capacity", {**READ_SEARCH, "probe": "100ms"}, "downtime.max<1s", False, False, id="probe"),
        pytest.param("bench", {}, "elections.serving.max<2s", False, False, id="a run times elections"),
        pytest.param("bench", {}, "ycsb-a: write.p(99)<50ms", False, False, id="a preset"),
        pytest.param("bench", {}, "drill: write.p(99)<50ms", False, False, id="the drill"),
        pytest.param("bench", {}, "read-1u: write.p(99)<50ms", True, True, id="contradicts its scenario"),
        pytest.param("bench", {}, "read-1u: requests{name:a}.max<1s", True, True, id="a name without a locustfile"),
        pytest.param(
            "bench", {"headless": True, "scenario": ["read-1u"]}, "write-1u: write.max<1s", True, False, id="not run"
        ),
    ],
)
def test_a_threshold_that_the_command_cannot_check_is_refused_as_a_flag(command, flags, text, as_flag, in_environment):
    assert is_refused(command, {**flags, "threshold": [text]}, {}) is as_flag
    assert is_refused(command, flags, {"CONFMAN_BENCH_THRESHOLD": text}) is in_environment


def test_watch_checks_only_the_election_thresholds_that_need_no_writes():
    checked = ["elections.count==0", "elections.serving.max<2s"]
    others = ["elections.first_write.max<2s", "drill: elections.count==0", "lost.count==0"]
    settings = resolve("watch", {"threshold": checked + others}, {}).settings
    assert [str(threshold) for threshold in thresholds_for_watch(settings)] == checked


@pytest.mark.parametrize(
    ("workload", "probe_s", "planned", "is_optional"),
    [
        pytest.param(WRITES, None, [WRITES], False, id="the load writes"),
        pytest.param(READS, None, [READS, WRITES], True, id="another scenario writes"),
        pytest.param(READS, None, [READS], False, id="no scenario writes"),
        pytest.param(READS, 0.1, [READS, WRITES], False, id="the probe writes"),
        pytest.param(LOCUSTFILE, None, [LOCUSTFILE, WRITES], False, id="a locustfile gets a probe"),
        pytest.param(LOCUSTFILE, 0, [LOCUSTFILE, WRITES], True, id="a locustfile without a probe"),
    ],
)
def test_a_limit_on_downtime_is_optional_only_if_another_run_measures_it(workload, probe_s, planned, is_optional):
    (selected,) = thresholds_for_run([parse("downtime.max<1s")], "any", 10, workload, planned, probe_s)
    assert selected.is_optional is is_optional


@pytest.mark.parametrize(("workload", "count"), [(LOCUSTFILE, 1), (WRITES, 0)], ids=["locustfile", "built-in"])
def test_a_threshold_on_a_request_name_goes_to_the_locustfiles_run(workload, count):
    assert len(thresholds_for_run([parse("requests{name:a}.max<1s")], "a", 10, workload, [LOCUSTFILE, WRITES])) == count
