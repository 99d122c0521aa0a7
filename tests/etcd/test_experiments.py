"""``confman-tui ab`` on real etcd: no difference where there is none, and a planted one found."""

import json
import os
import shutil
import sys

import pytest

from tests.support import paused_etcd
from tests.support.program import run

pytestmark = [pytest.mark.etcd, pytest.mark.slow, pytest.mark.alone]

SAMPLE_S = os.environ.get("AB_SAMPLE_SECONDS", "3")


def experiment(home, *words):
    done = run(["ab", *words, "--duration", SAMPLE_S, "--fail-on", "worse", "--json"], home, timeout_s=900)
    document = json.loads(done.stdout)
    throughput = document["comparisons"][0]["metrics"][0]
    print(f"{document['answer']}: throughput {throughput['change']:+.1%}, detectable {document['detectable']:.0%}")
    assert (document["pairs"], done.returncode) == (8, 8 if document["worse"] else 0), done.stderr
    return document


@pytest.mark.timeout(900)
def test_a_slowdown_of_30_per_cent_is_found(tmp_path):
    program = tmp_path / "etcd"
    program.write_text(f'#!/bin/sh\nexec "{sys.executable}" -I "{paused_etcd.__file__}" "$@"\n')
    program.chmod(0o755)
    document = experiment(tmp_path, str(program), "--vary", "PAUSED_PERCENT=0,30")
    assert "rps" in document["comparisons"][0]["worse"]


@pytest.mark.timeout(7200)
def test_one_etcd_differs_from_itself_in_at_most_1_of_10_experiments(tmp_path):
    """At the promised 5 %, this fails by chance in up to 9 % of its runs."""
    etcd = shutil.which("etcd")
    verdicts = [experiment(tmp_path, etcd, etcd)["verdict"] for _ in range(10)]
    assert verdicts.count("no difference shown") >= 9, verdicts
