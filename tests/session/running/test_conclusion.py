"""Which checks a run gets when its load has ended."""

from dataclasses import replace

import pytest

from confman_tui.core import errors
from confman_tui.core.tiers import workload_namespaces
from confman_tui.load.metrics.totals import RunTotals
from tests.support.lying_servers import WritesOfTheRun
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import run_command

pytestmark = pytest.mark.usefixtures("simulation")


async def test_a_lost_write_of_a_mixed_scenario_fails_the_run():
    writes = WritesOfTheRun()

    def lose_the_first_write(servers, number, namespace, key, value):
        if writes.takes(namespace, key) and writes.count == 1:
            servers.lose(namespace, key, 0, 1, 2)

    async with SimulatedCluster(rule=lose_the_first_write) as cluster:
        ended = await run_command("--scenario mixed-10u --duration 0.2", cluster)
    assert ended.result.outcome.reads_ok > 0
    assert (ended.exit_code, ended.result.verification.lost) == (errors.EXIT_DATA_LOSS, 1)


@pytest.mark.parametrize("is_worker_lost", [False, True], ids=["all writes are known", "a worker was lost"])
async def test_a_value_of_no_known_write_is_an_alarm_unless_a_worker_was_lost(tmp_path, monkeypatch, is_worker_lost):
    """A lost worker may have written values that it never reported."""
    (tmp_path / "one-key.toml").write_text("users = 1\nkeys = 1\n[operations]\noverwrite = 1\nget = 3\n")
    if is_worker_lost:
        outcome_of = RunTotals.outcome
        monkeypatch.setattr(
            RunTotals,
            "outcome",
            lambda *arguments, **named: replace(outcome_of(*arguments, **named), invalid="worker-1 ended by signal 9"),
        )

    def overwrite_unreported(servers, number, namespace, key, value):
        if namespace == workload_namespaces("small").items:
            servers.alter(namespace, key, 0, 1, 2)

    async with SimulatedCluster(rule=overwrite_unreported) as cluster:
        ended = await run_command("--workload one-key.toml --check-values all --rate 100 --duration 0.2", cluster)
    has_alarm = any(finding.check == "values" for finding in ended.result.findings)
    assert has_alarm is not is_worker_lost
