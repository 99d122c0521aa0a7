"""Confines ``--lose-unsynced``, which destroys data, to the folders that this program creates and removes."""

from confman_tui.core.errors import UsageError
from confman_tui.settings.command_table import ClusterUse
from confman_tui.settings.sources.origins import Rank, SettingsDraft


def resolve_lose_unsynced(draft: SettingsDraft) -> None:
    """Raises UsageError. A value from the environment or the settings file is ignored on the user's own cluster."""
    if not draft.settings.lose_unsynced or draft.traits.cluster_use is ClusterUse.ONE_PER_RUN:
        return
    if not (draft.settings.demo and draft.traits.polls_nodes):
        if draft.given_as_flag("lose-unsynced"):
            raise UsageError("--lose-unsynced needs --demo or --launch: it never touches the files of your own cluster")
        draft.use_default("lose-unsynced", Rank.DEFAULT, "only for runs with --demo or --launch")
    elif draft.settings.demo_data is not None:
        raise UsageError(
            f"{draft.source_label('lose-unsynced')} destroys data, so it can't be combined with "
            f"{draft.source_label('demo-data')}; leave one of the two out"
        )
