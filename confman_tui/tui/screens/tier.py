"""The dialog that chooses the tier: how many namespaces and keys are written to the cluster before a run."""

from __future__ import annotations

from confman_tui.settings.tiers import TIERS, Tier
from confman_tui.tui import numbers
from confman_tui.tui.screens.choice import ChoiceDialog


class TierDialog(ChoiceDialog[str]):
    def __init__(self, current_tier: str) -> None:
        names = list(TIERS)
        super().__init__(
            "tier",
            "Another tier's data is seeded after the present one's has been removed.",
            tuple((_tier_label(tier, current_tier), tier.name) for tier in TIERS.values()),
            names.index(current_tier) if current_tier in names else 0,
        )


def _tier_label(tier: Tier, current_tier: str) -> str:
    keys = numbers.count(tier.keys)
    mark = " · in use" if tier.name == current_tier else ""
    return f"{tier.name:<8}{tier.namespaces:>3} namespaces × {tier.keys_per_namespace:>3} keys = {keys:>6} keys{mark}"
