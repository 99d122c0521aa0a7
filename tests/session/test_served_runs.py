"""A run passes only if the cluster served it: generated runs, each against what its cluster was told to do.

``SERVED_RUNS=1000`` tries that many cases.
"""

import os

import pytest

from tests.support.simulation.misbehaving import MisbehavingCluster, case_of, expected_exit_code
from tests.support.simulation.session import run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

SEEDS = range(int(os.environ.get("SERVED_RUNS", "24")))


@pytest.mark.parametrize("seed", SEEDS, ids=lambda seed: f"{seed}: {case_of(seed)}")
async def test_the_exit_code_follows_from_what_the_cluster_did(seed):
    case = case_of(seed)
    async with MisbehavingCluster(case) as cluster:
        ended = await run_command(case.command, cluster, cluster.events)
    sent = {kind: row.requests for kind, row in ended.result.outcome.operations.items()}
    expected = expected_exit_code(cluster, sent)
    print(
        "RESULT",
        expected,
        ended.exit_code,
        ended.result.outcome.failures,
        ended.result.outcome.requests,
        len(cluster.requests),
    )
    assert ended.exit_code in ([0, 1] if expected is None else [expected]), f"{case!r}\n{ended.stdout}"
