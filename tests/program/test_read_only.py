"""``--namespace`` with ``--read-only``: what a cluster holds is read, and nothing else is done to it."""

import json

import pytest

from tests.support.lying_servers import LyingCluster
from tests.support.program import run
from tests.support.recording_servers import Recording

pytestmark = pytest.mark.heavy


def test_nothing_but_reads_reaches_the_cluster(tmp_path):
    servers = Recording()
    with LyingCluster(lambda *_: None, servers) as cluster:
        for number in range(30):
            servers.store("prod/settings", f"key-{number}", "x" * 50)
        arguments = ["--nodes", cluster.nodes, "--headless", "--namespace", "prod/settings", "--read-only", "--json"]
        done = run([*arguments, "--scenario", "read-10u", "--duration", "1"], tmp_path)
        assert done.returncode == 0, done.stderr
        (result,) = json.loads(done.stdout)["scenarios"]
        assert result["failures"] == 0
        assert result["reads_ok"] > 0
        assert result["verification"] is None
        assert {method for method, _ in servers.requests} == {"GET"}
        read = {path for _, path in servers.requests if "/config/key-" in path}
        assert len(read) > 5
        assert "seeding: keys of prod/settings" in done.stderr

        missing = run(["--nodes", cluster.nodes, "--headless", "--namespace", "nowhere", "--read-only"], tmp_path)
        assert missing.returncode == 3
        assert "--namespace nowhere: the cluster has no keys in it" in missing.stderr
        assert {method for method, _ in servers.requests} == {"GET"}


@pytest.mark.parametrize(
    ("arguments", "sentence"),
    [
        (["--namespace", "a"], "--namespace needs --read-only: this program writes only to its own namespaces"),
        (["--read-only"], "--read-only needs --namespace NAME, whose keys are read"),
        (["--namespace", "a b", "--read-only"], "is not a valid namespace name"),
        (
            ["--namespace", "a", "--read-only", "--scenario", "write-1u"],
            "--read-only: write-1u writes; choose from read-1u, read-10u",
        ),
        (["--namespace", "a", "--read-only", "--demo"], "--read-only writes nothing, so leave --demo out"),
        (["--namespace", "a", "--read-only", "--tier", "large"], "--read-only writes nothing, so leave --tier out"),
    ],
)
def test_wrong_input_gets_a_sentence(tmp_path, arguments, sentence):
    done = run(["--headless", *arguments], tmp_path)
    assert done.returncode == 2
    assert sentence in done.stderr
    assert done.stderr.count("\n") == 1
