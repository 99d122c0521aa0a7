"""The whole program with nodes that speak TLS: every phase, both clients, workers too."""

import json

import pytest

from confman_tui.core.errors import EXIT_NO_CLUSTER, EXIT_OK, EXIT_USAGE
from confman_tui.settings.worker_token import TOKEN_VARIABLE
from tests.support.hosted_program import hosted, run_hosted
from tests.support.odd_servers import free_port
from tests.support.program import run
from tests.support.tls_cluster import Authority, tls_cluster

TOKEN = "00112233445566778899aabbccddeeff"
RUN = ["--headless", "--scenario", "mixed-10u", "--duration", "1", "--rate", "30", "--json"]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with tls_cluster(tmp_path_factory.mktemp("tls")) as cluster:
        yield cluster


@pytest.mark.heavy
def test_a_run_over_tls(cluster, tmp_path):
    ended = run_hosted(
        [*RUN, *cluster.flags, "--ca-file", str(cluster.authority.file), "--workers", "1"],
        tmp_path,
        CONFMAN_BENCH_REQUEST_TIMEOUT="60",
    )
    assert ended.returncode == EXIT_OK, ended.stderr
    document = json.loads(ended.stdout)
    (scenario,) = document["scenarios"]
    assert scenario["requests"] > 0
    assert scenario["failures"] == 0
    assert scenario["verification"]["checked"] > 0
    assert "insecure" not in document["cluster"]


@pytest.mark.heavy
def test_a_worker_from_elsewhere_and_the_cleaning_afterwards(cluster, tmp_path):
    """Each is given the CA itself."""
    trusting, given = ["--ca-file", str(cluster.authority.file)], {TOKEN_VARIABLE: TOKEN}
    address = f"127.0.0.1:{free_port()}"
    (elsewhere := tmp_path / "worker").mkdir()
    keep = ["--no-cleanup", "--expect-workers", "1", "--master-bind", address]
    with hosted([*RUN, *keep, *cluster.flags, *trusting], tmp_path, **given) as master:
        worker = run(["worker", "--master", address, *trusting], elsewhere, **given)
        assert worker.returncode == EXIT_OK, worker.stderr
        scenario = master.scenario()
    assert scenario["requests"] > 0
    assert scenario["failures"] == 0
    ended = run_hosted(["clean", "--yes", *cluster.flags, *trusting], tmp_path)
    assert ended.returncode == EXIT_OK, ended.stderr
    assert "bench-small-000" in ended.stdout
    assert "namespaces removed" in ended.stdout


@pytest.mark.heavy
def test_insecure_is_stated(cluster, tmp_path):
    ended = run_hosted([*RUN, *cluster.flags, "--insecure"], tmp_path)
    assert ended.returncode == EXIT_OK, ended.stderr
    assert ended.stderr.count("certificates of nodes are not checked") == 1
    document = json.loads(ended.stdout)
    assert document["cluster"]["insecure"] is True
    assert document["scenarios"][0]["failures"] == 0


@pytest.mark.heavy
def test_a_certificate_of_an_unknown_ca_ends_the_program_with_one_sentence(cluster, tmp_path):
    other = Authority(tmp_path, "other")
    ended = run([*RUN, *cluster.flags], tmp_path, SSL_CERT_FILE=str(other.file))
    assert ended.returncode == EXIT_NO_CLUSTER
    last = ended.stderr.strip().splitlines()[-1]
    assert any(f"no connection to {url}: its certificate is signed by a CA" in last for url in cluster.urls), (
        ended.stderr
    )
    assert "Traceback" not in ended.stderr


def test_a_file_of_cas_that_is_not_there_is_wrong_usage(run_here):
    ended = run_here([*RUN, "--ca-file", "nowhere.pem"])
    assert ended.returncode == EXIT_USAGE
    (line,) = ended.stderr.strip().splitlines()
    assert "nowhere.pem' is not there" in line
