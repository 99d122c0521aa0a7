"""What differs in etcd 3.6 and 3.7, on an older etcd behind relays that make it behave so."""

import json

import pytest

from tests.support.hosted_program import hosted, run_hosted
from tests.support.newer_etcd import PASSWORD, newer_etcd
from tests.support.waiting import wait_for

pytestmark = pytest.mark.etcd
BENCH = ["--user", "bench"]
GRPC = ["--protocol", "grpc"]


def on(relays):
    return ["--nodes", ",".join(relay.url for relay in relays), "--poll-timeout", "1s"]


def status(relays, home, *flags):
    done = run_hosted(["status", "--json", *on(relays), *flags], home, CONFMAN_BENCH_PASSWORD=PASSWORD)
    assert done.stdout, done.stderr
    return done.returncode, json.loads(done.stdout)


def problems(health):
    return [finding["kind"] for finding in health["findings"] if finding["severity"] in ("critical", "degraded")]


def roles(health):
    return [member["role"] for member in health["members"]]


def test_a_cut_off_member_is_not_blamed_on_the_credentials(tmp_path):
    with newer_etcd() as cluster:
        relays = cluster.leader_first()
        cluster.cut_off(relays[0])
        wait_for(lambda: any(cluster.says(relay, "is_leader 1") for relay in relays[1:]))
        for flags in (BENCH, [*BENCH, *GRPC]):
            code, health = status(relays, tmp_path, *flags)
            assert (code, health["health"], roles(health)[0]) == (14, "degraded", "not_ready")
        watch = run_hosted(
            ["watch", "--json", "--for", "3s", *on(relays), *BENCH], tmp_path, CONFMAN_BENCH_PASSWORD=PASSWORD
        )
        assert watch.returncode == 0, watch.stdout + watch.stderr
        assert "denied" not in watch.stdout
        assert json.loads(watch.stdout.splitlines()[-1])["reasons"]

        wrong = run_hosted(["status", *on(relays), *BENCH], tmp_path, CONFMAN_BENCH_PASSWORD="wrong")
        assert (wrong.returncode, "authentication failed" in wrong.stderr) == (3, True), wrong.stderr
        cluster.status_needs_root = True
        not_root = run_hosted(["status", *on(relays), *BENCH], tmp_path, CONFMAN_BENCH_PASSWORD=PASSWORD)
        assert (not_root.returncode, "root role" in not_root.stderr) == (3, True), not_root.stderr
        code, health = status(relays, tmp_path, "--user", "root")
        assert (code, health["health"], roles(health)[0]) == (14, "degraded", "not_ready")


def test_without_a_quorum_status_says_so_although_nobody_can_log_in(tmp_path):
    with newer_etcd() as cluster:
        relays = cluster.leader_first()
        for relay in relays[:2]:
            cluster.take_down(relay)
        wait_for(lambda: cluster.says(relays[2], "has_leader 0"))
        for needs_root, given, flags in (
            (False, relays, []),
            (False, relays, [*GRPC, "--no-metrics"]),
            (False, relays[2:], []),
            (True, relays, []),
        ):
            cluster.status_needs_root = needs_root
            code, health = status(given, tmp_path, *BENCH, *flags)
            assert (code, health["health"], problems(health)[0]) == (14, "unavailable", "no_quorum")
            assert roles(health)[: len(given)] == ["down", "down", "not_ready"][-len(given) :]
        anonymous = run_hosted(["status", *on(relays)], tmp_path)
        assert (anonymous.returncode, "--user" in anonymous.stderr) == (3, True)


def test_a_restarted_member_has_forgotten_the_tokens_but_never_denies_access(tmp_path):
    def wait_until(state):
        wait_for(lambda: [event["health"] for event in watch.events("health")][-1:] == [state], watch.said)

    with newer_etcd() as cluster:
        relays = cluster.leader_first()
        with hosted(["watch", "--json", *on(relays), *BENCH], tmp_path, CONFMAN_BENCH_PASSWORD=PASSWORD) as watch:
            wait_until("healthy")
            for relay in relays[1:]:
                cluster.take_down(relay)
                wait_until("degraded")
                cluster.bring_back(relay)
                wait_until("healthy")
    assert not any("not_observed" in problems(health) for health in watch.events("health"))


def test_a_member_that_is_defragmented_is_not_down_but_a_frozen_one_is(tmp_path):
    with newer_etcd(election_timeout_ms=(3000, 6000)) as cluster:
        relays = cluster.leader_first()[::-1]
        relays[0].database_is_locked = True
        code, health = status(relays, tmp_path, *BENCH)
        assert (code, health["health"], health["failure_tolerance"]) == (14, "degraded", 0)
        assert health["members"][0]["evidence"]["responds"] is True
        assert problems(health) == ["member_stalled"]
        assert "defragmented" in health["findings"][0]["advice"]
        cluster.has_users = False  # or the relay would respond for the frozen member
        cluster.pause(relays[0].member_url)
        code, health = status(relays, tmp_path, *BENCH)
        assert (code, problems(health), roles(health)[0]) == (14, ["member_down"], "down")


@pytest.mark.parametrize(
    ("users", "gateway", "flags"), [(False, "true", []), (False, "false", []), (True, "true", [*BENCH, *GRPC])]
)
def test_a_single_member_whose_disk_hangs_is_still_etcd(tmp_path, users, gateway, flags):
    with newer_etcd(1, users=users, flags={"enable-grpc-gateway": gateway}) as cluster:
        cluster.relays[0].database_is_locked = True
        code, health = status(cluster.relays, tmp_path, *flags)
    assert (code, health["system"], health["health"]) == (14, "etcd", "unavailable")
    assert problems(health)[0] == "not_serving"
    assert health["members"][0]["evidence"]["responds"] is True
