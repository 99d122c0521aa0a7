"""``--as-trial``: the settings that it stands for, which all trials of a hunt share."""

from confman_tui.core.errors import UsageError
from confman_tui.settings.options import Settings
from confman_tui.settings.options.hunt import MIN_RECOVERY_S
from confman_tui.settings.sources.origins import Origin, Rank, SettingsDraft


def implied_flags(settings: Settings) -> dict[str, str]:
    """Return the flags that ``--as-trial`` stands for, by name; none if it is not given."""
    if not settings.as_trial:
        return {}
    flags = {
        "wait": f"{MIN_RECOVERY_S:g}s",
        # A client must outwait an election to be told, wrongly, that its write to the old leader has succeeded.
        "request-timeout": "15s",
        "verify": "all",
        "check-values": "all",
        "check-reads": "on",
        "register-reads": "20",
        "register-writes": "5",
    }
    if settings.faults is not None:
        flags["no-quorum-guard"] = "true"
    return flags


def resolve_as_trial(draft: SettingsDraft) -> None:
    """Set what ``--as-trial`` stands for. Another flag overrides that; a variable or the settings file does not, so
    that a hunt's command does the same everywhere. Raises UsageError."""
    if draft.settings.as_trial and not draft.settings.demo:
        raise UsageError("--as-trial needs --demo or --launch: a trial may take the quorum from its cluster")
    for name, text in implied_flags(draft.settings).items():
        if not draft.given_as_flag(name):
            draft.set_value(name, text)
            draft.origins[name] = Origin(Rank.FLAG, "--as-trial", text)
