"""A cluster with little space: the program never uses it up."""

import json
from urllib.request import urlopen

import pytest

from confman_tui.launch.etcd import EtcdCluster
from tests.support.hosted_program import run_hosted
from tests.support.pages import says_nothing_was_lost, unwrapped
from tests.support.waiting import DEADLINE_S

pytestmark = pytest.mark.etcd
QUOTA_BYTES = 16 * 1024**2


class SmallCluster(EtcdCluster):
    def _etcd_flags(self, node):
        return {**super()._etcd_flags(node), "quota-backend-bytes": QUOTA_BYTES}


@pytest.fixture
def nodes():
    with SmallCluster(1, election_timeout_ms=(300, 600)) as cluster:
        assert cluster.wait_ready(DEADLINE_S)
        yield ["--nodes", ",".join(cluster.urls)]
        with urlopen(f"{cluster.urls[0]}/v3/maintenance/alarm", b"{}") as answer:
            assert "alarms" not in json.load(answer)


def test_what_would_not_fit_is_refused(nodes, tmp_path):
    for what, arguments in {
        "seeding": "--headless --payload 1MB",
        "the sweep": "sweep --entries 100,50000",
        "write-10u": "--headless --scenario write-10u --duration 1h",
    }.items():
        done = run_hosted([*arguments.split(), *nodes], tmp_path)
        assert done.returncode == 2, done.stderr
        assert f"confman-tui: {what} would take up to" in done.stderr
        assert "seeding:" not in done.stderr


def used_share(nodes):
    with urlopen(f"{nodes[1]}/v3/maintenance/status", b"{}") as answer:
        return int(json.load(answer)["dbSize"]) / QUOTA_BYTES


@pytest.mark.parametrize(
    ("flags", "reason", "highest_share"),
    [([], "above 80 % of the cluster's quota", 0.8), (["--yes"], "about to use up the cluster's quota", 0.95)],
)
def test_a_run_without_pauses_is_stopped_in_time(nodes, flags, reason, highest_share, tmp_path):
    done = run_hosted(["--headless", "--scenario", "write-stress-10u", "--duration", "1h", *flags, *nodes], tmp_path)
    assert done.returncode == 0, done.stderr
    for words in ("run for less time", "JSON gateway"):
        assert words in unwrapped(done.stdout)
    assert reason in unwrapped(done.stdout)
    assert says_nothing_was_lost(done.stdout)
    assert used_share(nodes) < highest_share
