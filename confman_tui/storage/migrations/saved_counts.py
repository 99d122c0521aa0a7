"""Recovers the counts of violations from the words of saved reasons, which were all that 0.12.0 and earlier saved."""

import re
from collections.abc import Iterable

from confman_tui.findings.violation_count import COUNT_KEY, KIND_KEY, CountedKind
from confman_tui.storage.migrations.chain import Document

_KIND_BY_WORD = {
    r"(\d[\d,]*) writes? different": CountedKind.DIVERGED_KEYS,
    r"(\d[\d,]*) counters? diverged": CountedKind.DIVERGED_COUNTERS,
    r"(\d[\d,]*) refused writes? present": CountedKind.REJECTED_WRITES,
    r"(\d[\d,]*) lost and 0 doubled updates": CountedKind.LOST_UPDATES,
    r"0 lost and (\d[\d,]*) doubled updates": CountedKind.DOUBLED_UPDATES,
}


def add_violation_counts(owner: Document, words: Iterable[str]) -> None:
    """Give a manifest's verdict, or an experiment's sample, the ``violation_counts`` of its reasons' words."""
    if counts := list(filter(None, map(_count_in, words))):
        owner.setdefault("violation_counts", counts)


def add_violation_count_to_finding(finding: Document) -> None:
    """Give a finding that has no statements the count that its word names."""
    if count := _count_in(finding.get("brief", "")):
        finding["metrics"] = {KIND_KEY: count["kind"], COUNT_KEY: count["count"], **finding.get("metrics", {})}


def _count_in(word: str) -> Document | None:
    if word[:1].isdigit():
        for pattern, kind in _KIND_BY_WORD.items():
            if found := re.fullmatch(pattern, word):
                return {"word": word, "kind": kind.value, "count": int(found[1].replace(",", ""))}
    return None
