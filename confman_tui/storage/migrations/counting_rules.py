"""The rules by which earlier releases counted, for `Manifest.counting_rules`.

Today, throughput is counted over the measured window. It excludes the wait for the last responses, and the successes
that were still queued at the window's end. A saved run keeps its values. Its steps note each rule of its release, with
the metrics that the rule could have changed in this run."""

from collections.abc import Iterable
from enum import StrEnum

from confman_tui.storage.migrations.chain import Document

NEGLIGIBLE_SHARE = 0.01
"""A comparison counts no smaller change of throughput."""
NEGLIGIBLE_QUEUE_SHARE = 0.03
"""Today's rules don't correct the throughput for a smaller share of the successes either."""


class CountingRule(StrEnum):
    NO_WINDOW = "no window"
    """Up to 0.9.0: throughput is over the whole duration, and the warm-up's requests that ended in it count. Latencies
    also include the start of an open loop's users."""
    QUEUE_COUNTS = "queue counts"
    """0.10.0: a queue at the end counts as throughput, unless it is an open loop's and still growing."""
    PROBE_COUNTS = "probe counts"
    """Up to 0.10.0: the probe's writes count in the time until throughput is back."""
    UNADJUSTED_WINDOW = "unadjusted window"
    """0.10.0 and 0.11.0: the window keeps the time of the warm-up's last requests, and with a count it lasts until the
    last response."""


def note_rule(manifest: Document, rule: CountingRule, metrics: Iterable[str]) -> None:
    manifest.setdefault("counting_rules", {})[rule.value] = list(metrics)


def has_window(manifest: Document) -> bool:
    return CountingRule.NO_WINDOW not in manifest.get("counting_rules", {})


def has_compared_speed(manifest: Document) -> bool:
    """Return whether a comparison takes a throughput and latencies from the run."""
    return manifest["kind"] in ("scenario", "step") and bool(manifest.get("figures", {}).get("requests"))


def successes_of(manifest: Document) -> int:
    figures = manifest["figures"]
    return int(figures["requests"] - (figures.get("failed") or 0))


def window_s_of(manifest: Document) -> float:
    return float((manifest.get("duration_s") or 0.0) - manifest.get("final_wait_s", 0.0))
