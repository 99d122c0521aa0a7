"""The real engine, its workers and a locustfile agree with the log of a server whose speed is set by a rule."""

import csv
import json
from itertools import count, takewhile

import pytest

from tests.support import program
from tests.support.lying_servers import LyingCluster
from tests.support.timed_cluster import TimedCluster, all_hang, constant, figures_in, one_hangs, queue

pytestmark = [pytest.mark.heavy, pytest.mark.alone]
LOCUSTFILE = """
import json, os, time
from locust import FastHttpUser, events, task

events.test_start.add_listener(lambda **_: time.sleep({start_up_s}))

class Writer(FastHttpUser):
    @task
    def write(self):
        namespace = json.loads(os.environ["BENCH_NAMESPACES"])[0]
        self.client.put(f"/api/v1/namespaces/{{namespace}}/config/one", json=dict(value="x"))
"""


def run_on(takes, line, folder, exit_code=0):
    timed = TimedCluster(takes)
    with LyingCluster(None, timed) as cluster:
        flags = ["--headless", "--json", "--no-cleanup", "--nodes", cluster.nodes]
        done = program.run([*flags, *line.split()], folder)
    assert done.returncode == exit_code, done.stderr
    (reported,) = json.loads(done.stdout)["scenarios"]
    return reported, timed.log


def assert_agrees(reported, log, *, warmup_s=0, duration_s=4, **limits):
    expected = figures_in(log, warmup_s=warmup_s, duration_s=duration_s, timeout_s=10, **limits)
    for name in ("requests", "failures", "rps"):
        assert reported[name] == pytest.approx(expected[name], rel=0.03), name
    assert reported["p50_us"] == pytest.approx(expected["p50_us"], rel=0.03, abs=20_000)
    assert reported["max_us"] == pytest.approx(expected["max_us"], abs=500_000)


def lowest_rate_in(log, *, until_s, users=10):
    """Return the lowest rate of the seconds before ``until_s``, of which the first counts from half its length on.
    After its first request, each of a user's requests shows that the one before has ended."""
    rates = []
    for end_s in takewhile(lambda end_s: end_s >= 0.5, count(until_s, -1)):
        ended = sum(end_s - 1 < entry.arrived_s <= end_s for entry in log[users:])
        rates.append(ended / min(1, end_s))
    return min(rates)


@pytest.mark.parametrize("workers", ["", "--workers 2"])
def test_an_open_loop_on_a_queue_has_the_rate_that_the_server_served(tmp_path, workers):
    line = f"--scenario read-10u --rate 70 --warmup 1 --duration 4 --request-timeout 10s {workers}"
    reported, log = run_on(queue(50), line, tmp_path)
    assert_agrees(reported, log, warmup_s=1, max_rps=50)
    assert (reported["requests"], reported["not_started"], reported["window_s"]) == (280, 0, pytest.approx(4))
    *_, of_locust = csv.DictReader(next(tmp_path.glob("results/*_stats.csv")).read_text().splitlines())
    assert float(of_locust["Requests/s"]) == pytest.approx(50, rel=0.03)


def test_workers_count_after_a_warm_up_at_the_rate_that_the_server_served(tmp_path):
    reported, _ = run_on(queue(100), "--scenario read-10u --users 51 --warmup 1 --count 100 --workers 2", tmp_path)
    assert (reported["requests"], reported["rps"]) == (100, pytest.approx(100, rel=0.05))


def test_workers_with_unequal_shares_of_a_count_reach_its_rate(tmp_path):
    line = "--scenario read-10u --users 7 --rate 50 --count 53 --workers 2 --threshold read.rps>=50"
    reported, log = run_on(constant(0.05), line, tmp_path)
    assert (len(log), reported["rps"]) == (53, pytest.approx(50))


def test_a_locustfile_with_a_warm_up_and_many_users_has_the_rate_that_the_server_served(tmp_path):
    (tmp_path / "writer.py").write_text(LOCUSTFILE.format(start_up_s=0))
    reported, _ = run_on(queue(100), "-f writer.py --reads leader --users 50 --warmup 1 --duration 2", tmp_path)
    assert reported["rps"] == pytest.approx(100, rel=0.05)


@pytest.mark.parametrize("workers", ["", "--workers 1"])
def test_a_last_request_that_hangs_counts_for_latency_only(tmp_path, workers):
    line = f"--scenario read-10u --duration 2 --request-timeout 10s {workers}"
    reported, log = run_on(one_hangs(1, 2.5, otherwise=0.05), line, tmp_path)
    assert_agrees(reported, log, duration_s=2)
    assert reported["duration_s"] > 3.4


@pytest.mark.parametrize("last_takes_s", [1.2, 3])
def test_a_locustfile_is_measured_from_its_first_user_to_its_stop(tmp_path, last_takes_s):
    (tmp_path / "writer.py").write_text(LOCUSTFILE.format(start_up_s=1.4))
    line = "-f writer.py --reads leader --duration 4 --threshold write.rps[1s]>0 -- --stop-timeout 10"
    reported, log = run_on(one_hangs(2, last_takes_s, otherwise=0.05), line, tmp_path)
    assert_agrees(reported, log, duration_s=log[-1].arrived_s)
    assert (reported["hung_requests"], reported["lower_bounds"]) == (0, [])
    # The first second with load has 0.6 s of it. With its start-up, its rate would be 40 % lower.
    (threshold,) = reported["thresholds"]
    assert threshold["value"] == pytest.approx(lowest_rate_in(log, until_s=reported["window_s"]), rel=0.2)


@pytest.mark.parametrize(
    ("takes", "hung", "exit_code"), [(all_hang(1, 60, otherwise=0.05), 10, 11), (constant(1.7), 0, 0)]
)
def test_a_locustfile_warns_only_of_requests_that_hung_unusually_long(tmp_path, takes, hung, exit_code):
    (tmp_path / "writer.py").write_text(LOCUSTFILE.format(start_up_s=0))
    reported, _ = run_on(takes, "-f writer.py --reads leader --duration 3 --workers 2", tmp_path, exit_code)
    assert reported["hung_requests"] == hung
    assert ("requests hung" in [reason["word"] for reason in reported["reasons"]]) == bool(hung)
    assert reported["lower_bounds"] == (["client_stall_s"] if hung else [])
