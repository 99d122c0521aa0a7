"""What 0.11.0 changed."""

from math import inf
from pathlib import Path

from confman_tui.storage.migrations.chain import Document
from confman_tui.storage.migrations.counting_rules import (
    NEGLIGIBLE_QUEUE_SHARE,
    CountingRule,
    has_compared_speed,
    has_window,
    note_rule,
    successes_of,
    window_s_of,
)


def upgrade_manifest(manifest: Document, folder: Path) -> None:
    """Note that the probe's writes, and a queue at the window's end, counted as throughput."""
    may_have_probed = (manifest.get("watch") or {}).get("probe_writes") != 0
    note_rule(manifest, CountingRule.PROBE_COUNTS, ["recover90_s"] if may_have_probed else [])
    if has_window(manifest):
        has_queue = has_compared_speed(manifest) and _may_have_ended_with_queue(manifest)
        note_rule(manifest, CountingRule.QUEUE_COUNTS, ["rps"] if has_queue else [])


def _may_have_ended_with_queue(manifest: Document) -> bool:
    """A queue takes the same share of the window to be served as it is of the successes. In a closed loop, each user
    has at most one request in it."""
    longest_queue = inf if manifest.get("rate") else manifest.get("users") or inf
    has_waited = manifest.get("final_wait_s", 0.0) > NEGLIGIBLE_QUEUE_SHARE * window_s_of(manifest)
    return bool(has_waited and longest_queue > NEGLIGIBLE_QUEUE_SHARE * successes_of(manifest))
