"""A run passes only if the cluster served it: generated runs, each against what its cluster was told to do.

``SERVED_RUNS=500`` tries that many seeds in place of the usual ones.
"""

import os

import pytest

from tests.support.simulation.misbehaving import MisbehavingCluster, case_of, expected_exit_code
from tests.support.simulation.session import run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

USUAL_SEEDS = (2, 4, 7, 9, 26, 28, 29, 48, 458)
"""Few, for CI's time. Together they have each misbehaviour, load and exit code, and faults on both kinds of node."""
SEEDS = range(int(os.environ["SERVED_RUNS"])) if "SERVED_RUNS" in os.environ else USUAL_SEEDS


@pytest.mark.parametrize("seed", SEEDS, ids=lambda seed: f"{seed}: {case_of(seed)}")
async def test_the_exit_code_follows_from_what_the_cluster_did(seed):
    case = case_of(seed)
    async with MisbehavingCluster(case) as cluster:
        ended = await run_command(case.command, cluster, cluster.events)
    sent = {kind: row.requests for kind, row in ended.result.outcome.operations.items()}
    expected = expected_exit_code(cluster, sent)
    if expected is None and seed not in USUAL_SEEDS:
        pytest.skip("too near the rule's edges")
    assert ended.exit_code == expected, f"{case!r}\n{ended.stdout}"
