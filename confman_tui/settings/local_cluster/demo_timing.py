"""The election timeout, heartbeat and round-trip time that the demo cluster's nodes really use."""

from dataclasses import replace

from confman_tui.core.errors import UsageError
from confman_tui.settings.sources.origins import SettingsDraft
from confman_tui.systems import ETCD

MIN_HEARTBEATS = 5
"""Minimum heartbeats per shortest election timeout; etcd refuses to start with fewer."""


def default_heartbeat_ms(election_timeout_ms: int, *, on_etcd: bool) -> int:
    return election_timeout_ms // 10 if on_etcd else min(100, election_timeout_ms // MIN_HEARTBEATS)


def resolve_demo_timing(draft: SettingsDraft) -> None:
    """Replace the requested times by the effective ones. Raise UsageError if they allow no stable leader."""
    on_etcd = draft.settings.system == ETCD.facts.name
    low, high = draft.settings.demo_election_timeout_ms
    heartbeat = draft.settings.demo_heartbeat_ms or default_heartbeat_ms(low, on_etcd=on_etcd)
    if heartbeat * MIN_HEARTBEATS > low:
        raise UsageError(
            f"{draft.source_label('demo-heartbeat')}: {heartbeat} ms is too long for an election timeout of {low} ms; "
            f"give at most a fifth of it, {low // MIN_HEARTBEATS} ms"
        )
    if on_etcd:
        # etcd counts its timeout in whole heartbeats, and each member waits between one and two timeouts.
        low -= low % heartbeat
        high = 2 * low
    spec = draft.settings.launch_spec
    if draft.settings.demo_rtt_ms >= low and (spec is None or spec.takes_demo_timing):
        raise UsageError(
            f"{draft.source_label('demo-rtt')}: votes would arrive after the election timeout of {low} ms; "
            "give a shorter round-trip time or a longer --demo-election-timeout"
        )
    draft.settings = replace(draft.settings, demo_election_timeout_ms=(low, high), demo_heartbeat_ms=heartbeat)
    for name, text in (("demo-election-timeout", f"{low}-{high}"), ("demo-heartbeat", str(heartbeat))):
        draft.origins[name] = replace(draft.origins[name], text=text)
