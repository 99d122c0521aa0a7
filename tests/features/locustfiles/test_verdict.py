"""Which of a locustfile's failures fail its run, and which settings it can't have."""

from dataclasses import replace

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.features.locustfiles.result import locustfile_finding
from confman_tui.features.locustfiles.run import thresholds_cover_failures
from confman_tui.findings.finding import FindingStatus
from confman_tui.measurement.outcome import OperationOutcome, TaskError
from confman_tui.results.thresholds.grammar import parse
from confman_tui.session.running.load_source import load_source_of
from confman_tui.settings.scenarios import ReadRouting
from confman_tui.settings.workload import OperationKind, Workload
from tests.support.failures import failed
from tests.support.load_runs import plan
from tests.support.result_samples import outcome, settings_for

EXCEPTION = (TaskError(2, "KeyError", ("own.py:3 in work",)),)
FAILURES = [failed(0.0, 1.0, count=2, text="404")]


def requests_with(failures):
    percentiles = dict.fromkeys(("p50_us", "p95_us", "p99_us", "p999_us", "max_us"), 1000)
    return OperationOutcome(ok=9, failures=failures, histogram="", **percentiles)


@pytest.mark.parametrize(
    ("thresholds", "is_covered"),
    [
        ([], False),
        (["requests.count>0"], False),
        (["failures.count<2"], True),
        (["failures{name:look}.count==0"], False),
        (["failures{name:login}.count<2"], False),
        (["failures{name:login}.count<2", "failures{name:PUT order}.count<2"], True),
    ],
    ids=str,
)
def test_thresholds_decide_only_if_they_select_every_failed_request(thresholds, is_covered):
    ended = outcome(
        named={"GET look": requests_with(0), "GET login": requests_with(1), "PUT order": requests_with(1)},
        operations={OperationKind.GET: requests_with(1), OperationKind.PUT: requests_with(1)},
    )
    assert thresholds_cover_failures(map(parse, thresholds), ended) is is_covered


@pytest.mark.parametrize(
    ("fields", "failures", "excused", "status", "problem"),
    [
        ({}, [], False, "passed", ""),
        ({"locust_exit_code": 1}, [], True, "passed", ""),
        ({"locust_exit_code": 1}, [], False, "failed", "Locust ended with exit code 1"),
        ({"locust_exit_code": 1}, FAILURES, False, "failed", "2 failed requests in the locustfile"),
        ({"errors_accepted": True}, FAILURES, False, "passed", ""),
        ({"locustfile_exit_code": 3}, [], True, "failed", "the locustfile set exit code 3"),
        ({"task_errors": EXCEPTION}, [], True, "failed", "2 exceptions in the locustfile"),
        ({"task_errors": EXCEPTION, "errors_accepted": True}, [], False, "warning", "2 exceptions in the locustfile"),
        ({"reset_ignored": True}, [], False, "warning", "stats reset ignored"),
        ({"reset_ignored": True, "task_errors": EXCEPTION}, [], False, "failed", "2 exceptions in the locustfile"),
        ({"invalid": "worker-1 ended during the run"}, [], False, "warning", ""),
    ],
)
def test_the_finding_follows_locusts_exit_code(fields, failures, excused, status, problem):
    finding = locustfile_finding(outcome(**fields), failures, excused=excused)
    assert (finding.status, finding.brief) == (FindingStatus(status), problem)
    assert finding.exit_code == (1 if status == "failed" else 0)
    assert ("--warmup" in str(finding.statements)) == ("reset_ignored" in fields)


@pytest.mark.parametrize(("changes", "flag"), [({"rate": 10.0}, "--rate"), ({"writes": ReadRouting.ALL}, "--writes")])
def test_a_setting_that_only_our_own_users_follow_is_refused(tmp_path, changes, flag):
    settings = settings_for(tmp_path)
    built_in = replace(plan(), **changes)
    load_source_of(built_in.workload).check(built_in, settings, measures_failovers=False)
    of_file = replace(built_in, workload=replace(Workload.put_get(0.5), locustfile="own.py"))
    with pytest.raises(UsageError, match=f"^{flag} is not supported with the locustfile"):
        load_source_of(of_file.workload).check(of_file, settings, measures_failovers=False)
