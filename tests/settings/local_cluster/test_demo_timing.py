"""The times that demo nodes really use, and when the demo's etcd gets its relay."""

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.settings import resolve

ETCD = {"demo": True, "system": "etcd"}


@pytest.mark.parametrize(
    ("flags", "timeout", "heartbeat"),
    [
        ({}, (1000, 3000), 100),
        ({"demo-election-timeout": "300"}, (300, 600), 60),
        ({"demo-election-timeout": "3000-3500", "demo-heartbeat": "0.25s"}, (3000, 3500), 250),
        (ETCD, (1000, 2000), 100),
        ({**ETCD, "demo-election-timeout": "3000-3500"}, (3000, 6000), 300),
        ({**ETCD, "demo-election-timeout": "1s", "demo-heartbeat": "150"}, (900, 1800), 150),
    ],
)
def test_settings_hold_and_print_the_effective_times(flags, timeout, heartbeat):
    resolved = resolve("bench", {"demo": True, **flags}, {})
    assert (resolved.settings.demo_election_timeout_ms, resolved.settings.demo_heartbeat_ms) == (timeout, heartbeat)
    assert "{}-{}".format(*timeout) in resolved.explain()


@pytest.mark.parametrize(
    ("flags", "message"),
    [
        ({"demo": True, "demo-heartbeat": "201"}, "--demo-heartbeat: .* at most a fifth of it, 200 ms"),
        ({"demo": True, "demo-heartbeat": "0"}, "1 ms to 10 s"),
        ({"demo": True, "demo-rtt": "1s"}, "--demo-rtt: votes would arrive after"),
        ({"demo": True, "demo-rtt": "-5"}, "--demo-rtt"),
        ({"demo-rtt": "50ms"}, "--demo-rtt needs --demo"),
    ],
)
def test_impossible_times_are_refused(flags, message):
    with pytest.raises(UsageError, match=message):
        resolve("bench", {"headless": True, **flags}, {})


@pytest.mark.parametrize(
    ("command", "flags", "relayed"),
    [
        ("bench", {"headless": True}, False),
        ("bench", {"headless": True, "faults": "kill leader @1s"}, False),
        ("bench", {"headless": True, "faults": "partition leader from follower @1s"}, True),
        ("bench", {}, True),
        ("drill", {}, False),
        ("drill", {"fault": "isolate"}, True),
        ("capacity", {}, False),
        ("capacity", {"demo-rtt": "1ms"}, True),
    ],
)
def test_the_relay_is_used_only_where_it_may_be_needed(command, flags, relayed):
    assert resolve(command, {**ETCD, **flags}, {}).settings.demo_relay is relayed


def test_a_refusal_does_not_advise_the_flag_that_was_given():
    with pytest.raises(UsageError, match="mute drops single Raft messages") as refusal:
        resolve("drill", {**ETCD, "fault": "mute"}, {})
    assert "--demo" not in str(refusal.value)
