"""Words what many elections have in common."""

from collections.abc import Iterable

from confman_tui.clients.shown_names import NodeNames
from confman_tui.elections.election import Election
from confman_tui.elections.record.shared_traits import ElectionTrait, TraitKind, shared_trait, unplanned

_TEXTS = {
    TraitKind.CAUSE_ON_NODE: 'the diagnosis was "{cause}" for {node}',
    TraitKind.CAUSE: 'the diagnosis was "{cause}"',
    TraitKind.FIRST_WITHOUT_LEADER: "{node} was the first to lose its leader",
    TraitKind.OLD_LEADER: "{node} was the old leader",
    TraitKind.LEADER_FAILED_POLLS: "the old leader missed polls",
    TraitKind.LEADER_RESPONDED: "the old leader kept responding",
}


def trait_text(trait: ElectionTrait, node_name: str, count: int, total: int) -> str:
    what = _TEXTS[trait.kind].format(node=node_name, cause=trait.cause and trait.cause.label)
    return f"{what} in {count:,} of {total:,}"


def shared_text(elections: Iterable[Election], name_of: NodeNames) -> str:
    """Return a sentence on the unplanned elections; empty if they are few, or share nothing."""
    counted = unplanned(elections)
    if (shared := shared_trait(counted)) is None:
        return ""
    trait, count = shared
    return f"In common: {trait_text(trait, name_of(trait.node), count, len(counted))} elections."
