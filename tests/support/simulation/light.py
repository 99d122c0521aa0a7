"""Makes simulated runs cheaper. Most of their CPU time goes into the seeded keys, polls and probe writes."""

from confman_tui.cluster import polling_mode
from confman_tui.core.tiers import DEFAULT_TIER, TIERS, Tier
from tests.support import lying_servers
from tests.support.simulation.session import ENVIRONMENT

_TINY_TIER = Tier(DEFAULT_TIER, namespaces=2, keys_per_namespace=8)
FEW_KEYS = _TINY_TIER.key_count


def seed_few_keys(monkeypatch):
    monkeypatch.setitem(TIERS, DEFAULT_TIER, _TINY_TIER)
    monkeypatch.setattr(lying_servers, "SEEDED", FEW_KEYS)


def poll_slowly(monkeypatch):
    """A command's own ``--poll`` and ``--poll-alert`` take precedence."""
    monkeypatch.setitem(ENVIRONMENT, "CONFMAN_BENCH_POLL", "500ms")
    monkeypatch.setitem(ENVIRONMENT, "CONFMAN_BENCH_POLL_ALERT", "250ms")
    monkeypatch.setattr(polling_mode, "FAST_PROBE_INTERVAL_S", 0.2)
