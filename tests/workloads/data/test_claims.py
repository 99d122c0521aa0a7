"""What a claim says about its owner."""

from dataclasses import replace
from pathlib import Path

import pytest

from confman_tui.workloads.data.claims import TierOwner
from confman_tui.workloads.data.removal import DataInventory, UsedTier, tiers_in_use_lines

ELSEWHERE = TierOwner("ci", "elsewhere", 7, 1.0, "2027-01-01T12:00:00+00:00", "its process table")


@pytest.mark.parametrize(
    ("changes", "may_expire"),
    [
        pytest.param({}, False, id="this program"),
        pytest.param({"pid": 1}, False, id="on this machine"),
        pytest.param({"process_table": "another"}, True, id="in another container"),
        pytest.param({"host": "elsewhere"}, True, id="on another machine"),
        pytest.param({"host": "elsewhere", "process_table": ""}, False, id="never renewed"),
    ],
)
def test_only_a_claim_that_is_renewed_out_of_sight_may_expire(changes, may_expire):
    assert replace(TierOwner.this_program(), **changes).may_expire is may_expire


def stored_claim(release):
    """Return a claim as that release's own code wrote it."""
    lines = (Path(__file__).parents[2] / "data/stored/claims.txt").read_text().splitlines()
    return dict(line.split(" ", 1) for line in lines)[release]


@pytest.mark.parametrize(
    ("release", "pid", "is_renewed"),
    [
        ("0.1.0", 19871, False),
        ("0.5.0", 19881, False),
        ("0.6.0", 19916, True),
        ("0.9.0", 19926, True),
        ("0.10.0", 19936, True),
    ],
)
def test_the_claim_of_each_release_is_understood(release, pid, is_renewed):
    owner = TierOwner.parse(stored_claim(release))
    assert owner is not None
    assert (owner.may_expire, owner.has_exited, bool(owner.identity)) == (is_renewed, False, release == "0.10.0")
    (line,) = tiers_in_use_lines(DataInventory("", (), (UsedTier("small", owner, ()),)))
    state = "in use" if is_renewed else "claimed from another machine without renewals, in use or not"
    assert line.startswith(f"tier small: 0 namespaces {state}, by ann@far-away, pid {pid}, since 2027-01-08T")


def test_the_short_claim_of_a_release_is_understood():
    owner = TierOwner.parse(stored_claim("0.9.0-short"))
    assert owner is not None
    assert (owner.is_anonymous, owner.may_expire) == (True, True)


def test_a_claim_with_a_name_that_is_not_utf_8_is_read_back():
    owner = replace(ELSEWHERE, user="j\udcfcrgen")
    assert TierOwner.parse(owner.claim_text(3)) == owner


@pytest.mark.parametrize(("shift_s", "has_exited"), [(1.5, False), (-1.5, False), (2.5, True), (-2.5, True)])
def test_a_start_time_that_is_off_by_under_two_seconds_is_of_the_same_process(shift_s, has_exited):
    me = TierOwner.this_program()
    assert replace(me, identity="", started=me.started + shift_s).has_exited is has_exited


def test_an_owner_with_an_unknown_start_time_counts_as_running():
    assert not replace(TierOwner.this_program(), identity="", started=0.0).has_exited


@pytest.mark.parametrize(
    ("changes", "is_newer"),
    [
        pytest.param({}, False, id="the same claim"),
        pytest.param({"pid": 8}, True, id="in the same second"),
        pytest.param({"since": "2027-01-01T12:00:01+00:00"}, True, id="later"),
        pytest.param({"since": "2027-01-01T11:59:59+00:00"}, False, id="earlier"),
        pytest.param({"since": "2027-01-01T13:00:00+02:00"}, False, id="earlier, in another time zone"),
        pytest.param({"since": "soon"}, False, id="unreadable"),
    ],
)
def test_another_claim_is_newer_unless_it_was_made_earlier(changes, is_newer):
    assert replace(ELSEWHERE, **changes).is_newer_than(ELSEWHERE) is is_newer


@pytest.mark.parametrize("max_value_bytes", [10, 1000], ids=["anonymous", "whole"])
def test_our_claim_stays_ours_when_the_host_name_changes(max_value_bytes, monkeypatch):
    claimed = TierOwner.this_program().fitted_to(max_value_bytes).claim_text()
    monkeypatch.setattr("socket.gethostname", lambda: "laptop.on-another-network")
    owner = TierOwner.parse(claimed)
    assert owner.is_this_program
    assert not owner.may_expire
    assert replace(TierOwner.this_program(), host="laptop.on-another-network", pid=1).on_this_machine
