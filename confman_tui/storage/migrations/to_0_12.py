"""What 0.12.0 changed."""

from pathlib import Path

from confman_tui.storage.migrations.chain import Document
from confman_tui.storage.migrations.counting_rules import (
    NEGLIGIBLE_QUEUE_SHARE,
    NEGLIGIBLE_SHARE,
    CountingRule,
    has_compared_speed,
    has_window,
    note_rule,
    successes_of,
    window_s_of,
)
from confman_tui.storage.migrations.run_files import saved_document, saved_number


def upgrade_manifest(manifest: Document, folder: Path) -> None:
    """Note that the run's window was not adjusted."""
    if has_window(manifest):
        is_too_long = has_compared_speed(manifest) and _may_have_too_long_window(manifest, folder)
        note_rule(manifest, CountingRule.UNADJUSTED_WINDOW, ["rps"] if is_too_long else [])


def _may_have_too_long_window(manifest: Document, folder: Path) -> bool:
    """Return whether today's window would be shorter.

    - An open loop has reached its count, and its window lasted beyond the time in which the requests were due.
    - Any run has reached its count, and the warm-up's last requests took a part of the window.
    - Locust has cut off the requests of a locustfile that would have made up for those of the warm-up.
    """
    count = manifest.get("count")
    rate = manifest.get("rate")
    has_reached_count = manifest["figures"]["requests"] == count
    if has_reached_count and rate and count / rate < (1 - NEGLIGIBLE_SHARE) * window_s_of(manifest):
        return True
    is_locustfile = manifest.get("workload", "").startswith("locustfile ")
    if not manifest.get("warmup_s") or not (is_locustfile or (has_reached_count and not rate)):
        return False
    summary = saved_document(folder, "*summary.json")
    from_warmup = saved_number(summary, "ok_from_warmup") or 0
    if has_reached_count:
        return bool(from_warmup > NEGLIGIBLE_SHARE * (manifest["count"] + from_warmup))
    unmatched = from_warmup - (saved_number(summary, "ok_after_window") or 0)
    return unmatched > NEGLIGIBLE_QUEUE_SHARE * successes_of(manifest)
