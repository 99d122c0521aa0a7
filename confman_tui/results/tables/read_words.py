"""Describes the verdict on reads of registers in words, for tables, the log and the screen."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.checks.reads.judgement import Promise, ReadsVerdict, StaleRead
from confman_tui.clients.node_names import short_names
from confman_tui.results.model import ScenarioResult


def read_check_words(verdict: ReadsVerdict) -> str:
    """The verdict, such as ``711 read, 3 stale (up to 0.45 ± 0.01 s, :6200 3), 1 not monotonic: not linearizable``."""
    parts = [f"{verdict.reads:,} read"]
    parts += [f"{verdict.refused:,} unanswered"] if verdict.refused else []
    if verdict.stale:
        nodes = short_names(tuple(verdict.stale_by_node))
        by = ", ".join(f"{nodes[node]} {count}" for node, count in verdict.stale_by_node.items())
        oldest = f"up to {age_words(verdict.oldest_s, verdict.oldest_uncertainty_s)}, " if verdict.oldest_s else ""
        unready = f", {verdict.stale_unready:,} while not ready" if verdict.stale_unready else ""
        parts.append(f"{verdict.stale:,} stale ({oldest}{by}{unready})")
    else:
        parts.append("none stale")
    broken = verdict.read_your_writes_broken
    parts += [f"{broken:,} read-your-writes violation(s)"] if broken else []
    parts += [f"{verdict.monotonic_broken:,} monotonic-read violation(s)"] if verdict.monotonic_broken else []
    parts += [f"{verdict.wrong:,} returned a value that was never written"] if verdict.wrong else []
    return f"{', '.join(parts)}: {order_words(verdict)}"


def short_read_check_words(verdict: ReadsVerdict) -> str:
    """The verdict in a few words: ``no stale read``, ``3 stale reads, up to 0.45 ± 0.01 s old``."""
    if verdict.unexplained and not verdict.stale:
        return "reads not linearizable"
    if verdict.stale:
        some = "1 stale read" if verdict.stale == 1 else f"{verdict.stale:,} stale reads"
        return f"{some}, up to {age_words(verdict.oldest_s, verdict.oldest_uncertainty_s)} old"
    return "no stale read" if verdict.judged else "reads inconclusive"


def order_words(verdict: ReadsVerdict) -> str:
    """Whether an order of all operations explains the reads, in words."""
    if verdict.linearizable is None:
        return f"inconclusive ({verdict.note})" if verdict.note else "inconclusive"
    return "linearizable" if verdict.linearizable and not verdict.wrong else "not linearizable"


def age_words(age_s: float | None, uncertainty_s: float) -> str:
    """``0.45 ± 0.01 s``."""
    return "" if age_s is None else f"{age_s:.2f} ± {max(0.01, uncertainty_s):.2f} s"


def stale_words(stale: StaleRead, node: str) -> str:
    """Describe a read that broke a guarantee; ``node``: the name of the node that answered."""
    if Promise.WRITTEN in stale.broke:
        return f"{node} returned a value that was never written"
    whose = "this" if stale.fault is not None and stale.fault.node == stale.node else "another"
    during = f", {stale.fault.kind} of {whose} node" if stale.fault is not None else ""
    during += "" if stale.ready else ", not ready"
    if stale.age_s is not None:
        return f"stale read from {node}: {age_words(stale.age_s, stale.uncertainty_s)} old{during}"
    return f"{node} returned an older value than before{during}"


def read_check_lines(results: Sequence[ScenarioResult]) -> list[str]:
    """A line for each scenario whose reads were checked."""
    checked = [(result.name, result.reads_verdict) for result in results if result.reads_verdict is not None]
    return [read_check_line(verdict, name if len(results) > 1 else "") for name, verdict in checked]


def read_check_line(verdict: ReadsVerdict, scenario: str = "") -> str:
    """A verdict as a line below a table; ``scenario``: its name, if there are several."""
    return f"reads{f' of {scenario}' if scenario else ''}: {read_check_words(verdict)}"
