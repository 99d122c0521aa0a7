"""A warm-up leaves the store as full as it found it, and a result's keys are those at the measurement's start."""

import json

import pytest

from tests.support.hosted_program import run_hosted

pytestmark = pytest.mark.heavy

DEMO = ["--headless", "--demo", "--demo-ports", "auto", "--demo-nodes", "1", "--demo-election-timeout", "150-300"]


def measured(home, *flags):
    """The last scenario's JSON, which its manifest must agree with."""
    done = run_hosted([*DEMO, "--warmup", "1", "--duration", "0.3", "--json", *flags], home)
    assert done.returncode == 0, done.stderr
    results = json.loads(done.stdout)["scenarios"]
    manifests = [json.loads(path.read_text()) for path in home.glob("results/runs/*/run.json")]
    assert sorted(one["entries_before"] for one in manifests) == sorted(one["entries_before"] for one in results)
    return results


@pytest.mark.slow
def test_the_warm_up_of_a_scenario_adds_one_key_for_each_user_of_all_workers(tmp_path):
    writes, reads = measured(tmp_path, "--scenario", "write-stress-10u", "--scenario", "read-1u", "--workers", "2")
    assert writes["entries_before"] == 110
    assert writes["opening"]["requests"] > 10
    # a request that was built in the warm-up and sent after it is measured, and has added no key
    assert 110 + writes["requests"] - 20 <= reads["entries_before"] <= 110 + writes["requests"]
    assert (writes["verification"]["lost"], reads["failures"]) == (0, 0)


def test_keys_that_a_locustfile_adds_in_its_warm_up_are_counted(tmp_path):
    (tmp_path / "own.py").write_text(
        "import os\nfrom locust import HttpUser, constant, task\n"
        "class Writer(HttpUser):\n"
        "    wait_time = constant(0.05)\n"
        "    @task\n"
        "    def write(self):\n"
        "        self.count = getattr(self, 'count', 0) + 1\n"
        "        path = f'/api/v1/namespaces/bench-small-000/config/own-{self.count % 5}'\n"
        "        self.client.put(path, json={'value': 'x'}, headers={'X-Api-Key': os.environ['BENCH_API_KEY']})\n"
    )
    (result,) = measured(tmp_path, "-f", "own.py", "--users", "1", "--warmup", "3")
    assert result["entries_before"] == 105
