"""Formats the messages of the `clean` command about benchmark data that is in use or absent."""

from __future__ import annotations

from confman_tui.workloads.data.removal import DataInventory


def tiers_in_use_lines(survey: DataInventory) -> list[str]:
    lines = []
    for used in survey.used_tiers:
        count = len(used.namespaces)
        some = "1 namespace" if count == 1 else f"{count} namespaces"
        names = f" ({', '.join(used.namespaces)})" if used.namespaces else ""
        word = "in use" if used.owner.on_this_machine else "claimed from another machine, in use or not"
        lines.append(f"tier {used.tier}: {some} {word}, by {used.owner}{names}")
    return lines


def nothing_to_remove_text(survey: DataInventory, tier: str | None) -> str:
    """Explain why there is nothing to remove. ``tier`` is the requested data set size; None means all tiers."""
    of = f" of tier {tier}" if tier is not None else ""
    if any(used.namespaces for used in survey.used_tiers):
        return f"nothing to remove: all that the cluster holds of confman-tui{of} is in use"
    others = f", only {survey.other_data_text} of others" if survey.other_data_text else ""
    return f"nothing to remove: the cluster holds nothing of confman-tui's{of}{others}"
