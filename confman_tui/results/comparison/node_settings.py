"""Says which of the nodes' own settings differed between the sides: ``Audit.Enabled true → false``.

Settings that a run has not recorded are unknown, and neither differ nor are the same.
"""

from collections.abc import Sequence

from confman_tui.core.text.cell_width import one_line
from confman_tui.results.manifest import Manifest, NodeSettings

_TRAIL_SETTING = "audit.enabled"
_MAX_NAMED = 3


def are_same_settings(old: Sequence[Manifest], new: Sequence[Manifest]) -> bool | None:
    """Return whether the nodes of all runs had the same settings; None without evidence for either answer."""
    recorded = _recorded((*old, *new))
    if len({settings.hash for settings in recorded}) > 1 or differing_values(old, new):
        return False
    return True if recorded and len(recorded) == len(old) + len(new) else None


def differing_values(old: Sequence[Manifest], new: Sequence[Manifest]) -> list[tuple[str, str, str]]:
    """Return (name, old value, new value) of each number or boolean that differs. The audit trail is among them if the
    nodes themselves have shown that, and its setting does not say so."""
    before = _recorded(old)
    after = _recorded(new)
    differing = []
    if before and after:
        spellings = {name.lower(): name for settings in (*after, *before) for name in settings.values}
        for name in spellings.values():
            old_text, new_text = (_values_text(name, side) for side in (before, after))
            if old_text != new_text:
                differing.append((one_line(name, 80), old_text, new_text))

    old_trail, new_trail = (_trail_text(side) for side in (old, new))
    is_named = any(name.lower() == _TRAIL_SETTING for name, _, _ in differing)
    if old_trail and new_trail and old_trail != new_trail and not is_named:
        differing.append(("audit trail", old_trail, new_trail))
    return differing


def settings_change_text(old: Sequence[Manifest], new: Sequence[Manifest]) -> str:
    """Name the first few differences; empty unless the settings are known to differ."""
    texts = [f"{name} {before} → {after}" for name, before, after in differing_values(old, new)]
    if len(texts) > _MAX_NAMED:
        return f"{', '.join(texts[: _MAX_NAMED - 1])} and {len(texts) - _MAX_NAMED + 1} more settings"
    if not texts and are_same_settings(old, new) is False:
        return "other settings, though no number or boolean differs"
    return ", ".join(texts)


def _recorded(runs: Sequence[Manifest]) -> list[NodeSettings]:
    return [run.build.settings for run in runs if run.build is not None and run.build.settings is not None]


def _values_text(name: str, side: Sequence[NodeSettings]) -> str:
    return " and ".join(sorted({_value_text(name, settings) for settings in side}))


def _value_text(name: str, settings: NodeSettings) -> str:
    """.NET ignores the case of names."""
    for own_name, value in settings.values.items():
        if own_name.lower() == name.lower():
            return "differs by node" if value is None else str(value).lower()
    return "unset"


def _trail_text(runs: Sequence[Manifest]) -> str:
    return " and ".join(sorted({"on" if run.audit_trail else "off" for run in runs if run.audit_trail is not None}))
