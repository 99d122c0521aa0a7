"""``confman-tui capacity`` and ``--rate A,B`` on a server whose capacity is known."""

import json

import pytest

from tests.support.limited_cluster import limited_cluster
from tests.support.lying_servers import LyingCluster, WritesOfTheRun
from tests.support.program import run

pytestmark = pytest.mark.heavy


def on(cluster, home, line):
    (home / "puts.toml").write_text("value_size = 100\n[operations]\nput = 1\n")
    return run([*line.split(), "--workload", "puts.toml", "--nodes", cluster.nodes, "--json"], home, timeout_s=240)


@pytest.mark.parametrize("workers", [0, pytest.param(1, marks=pytest.mark.slow)])
def test_it_finds_a_known_capacity_and_saves_it(tmp_path, workers):
    line = f"capacity --step 2 --rate 50 --max-rate 80 --threshold write.p(99)<1s --workers {workers}"
    with limited_cluster(60) as cluster:
        done = on(cluster, tmp_path, line)
        assert not cluster.trio.nodes[0].entries
    assert done.returncode == 0, done.stderr
    document = json.loads(done.stdout)
    assert document["capacity_rps"] == pytest.approx(60, rel=0.1)
    (search,) = document["series"]
    assert search["capacity"]["confirmed"]
    assert f"{document['capacity_rps']} writes/s at p99 < 1 s" in search["verdict"]
    assert search["verdict"] in " ".join(run(["runs", "show", search["run_id"]], tmp_path).stdout.split())
    reports = {
        form: run(["report", search["run_id"], "--format", form, "-o", "-"], tmp_path).stdout
        for form in ("html", "junit")
    }
    assert "Latency by offered writes/s" in reports["html"]
    assert "sustains" in reports["junit"]
    assert "<failure" not in reports["junit"]


@pytest.mark.slow
def test_searches_are_compared_by_their_capacity(tmp_path):
    with limited_cluster(1000) as cluster:
        for label, most in (("old", 40), ("new", 20)):
            line = f"capacity --step 1 --max-rate {most} --repeat 2 --threshold write.p(99)<1s --label {label}"
            assert json.loads(on(cluster, tmp_path, line).stdout)["capacity_rps"] == most
    compared = run(["compare", "old..new", "--fail-on", "worse"], tmp_path)
    assert compared.returncode == 8, compared.stdout + compared.stderr
    assert "capacity" in compared.stderr


@pytest.mark.slow
def test_it_backs_off_when_it_causes_an_election(tmp_path):
    with limited_cluster(60, elects_after_s=0.6) as cluster:
        done = on(cluster, tmp_path, "capacity --step 2 --threshold write.p(99)<250ms")
    first, *later = json.loads(done.stdout)["series"][0]["capacity"]["trials"]
    assert (first["rate"], first["outcome"]) == (100, "election")
    assert max(trial["rate"] for trial in later) <= 80


def test_a_lost_write_ends_the_search(tmp_path):
    writes, keys = WritesOfTheRun(), []

    def lose_one(trio, number, namespace, key, *_):
        if writes.takes(namespace, key):
            keys.append((namespace, key))
            if writes.count == 48:  # after the warm-up, which creates 16 keys and overwrites them 20 times
                trio.lose(*keys[43], 0, 1, 2)

    with LyingCluster(lose_one) as cluster:
        done = on(cluster, tmp_path, "capacity --step 1 --rate 20 --max-rate 40 --threshold write.p(99)<1s")
    assert done.returncode == 5, done.stderr
    assert len(json.loads(done.stdout)["series"][0]["capacity"]["trials"]) == 1


def test_several_rates_are_a_series(tmp_path):
    with limited_cluster(60) as cluster:
        done = on(cluster, tmp_path, "--headless --rate 20,120 --step 1")
    assert done.returncode == 0, done.stderr
    (series,) = json.loads(done.stdout)["series"]
    assert (series["series"], series["wanted"]) == ("rate", [20, 120])
    assert series["verdict"].startswith("keeps up with 20 req/s")
    assert "120/s achieved" in series["verdict"]
