"""What the check of counters states."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.core.text.numbers import counted, in_brackets, plural_s
from confman_tui.findings.advice import Advice, AdviceContext, look_at
from confman_tui.findings.statement import Statement
from confman_tui.findings.violation_count import CountedKind, ViolationCount


class SwapsCounted(Statement, frozen=True):
    kind = "counters"
    usual_advice = Advice("counters", look_at("whether every node applies each acknowledged swap exactly once"))
    if_not_read = Advice("counters", "let the check finish, with a leader", is_general=False, follows_from_fault=True)
    if_no_swap = usual_advice.for_cause("look up why the swaps failed")

    swapped: int
    conflicts: int
    indeterminate: int
    lost: int
    doubled: int
    is_complete: bool
    """Whether the final values were read."""
    diverged: int = 0
    """Counters that are wrong on a minority: the statement's ``nodes``."""
    was_partly_read: bool = False
    """Whether nodes responded, but too few, or some that had not caught up."""
    unread_nodes: int = 0

    @property
    def word(self) -> Reason:
        if self.lost or self.doubled:
            return Reason(f"{self.lost:,} lost and {self.doubled:,} doubled updates")
        if self.diverged:
            return Reason(f"{counted(self.diverged, 'counter')} diverged")
        return Reason.NONE

    @property
    def violation_count(self) -> ViolationCount | None:
        """None without a violation, or if updates were both lost and doubled, which the word says well."""
        if self.lost and self.doubled:
            return None
        counts = {
            CountedKind.LOST_UPDATES: self.lost,
            CountedKind.DOUBLED_UPDATES: self.doubled,
            CountedKind.DIVERGED_COUNTERS: self.diverged,
        }
        return next(
            (ViolationCount(str(self.word), kind.value, count) for kind, count in counts.items() if count), None
        )

    def sentence(self, names: NodeNames) -> str:
        """Say what the counters' final values show, the violations first.

        Lost or doubled updates and diverged counters are reported even if the nodes were only partly read. "No update
        lost or doubled" needs more: the final values must be known, and some swap must have succeeded, or nothing was
        tested.
        """
        counts = in_brackets(_swap_counts(self))
        if self.unread_nodes:
            counts += f"; {self.unread_nodes} node{plural_s(self.unread_nodes)} could not be read"
        label = self.violation_count.label if self.violation_count else self.word
        if self.diverged:
            differ = "1 counter differs" if self.diverged == 1 else f"{self.diverged:,} counters differ"
            diverged = f"{differ} on {self.nodes_text(names)}{counts}"
            return f"{label}, and {diverged}" if self.lost or self.doubled else diverged
        if self.was_partly_read and not (self.lost or self.doubled):
            return f"the final values are unknown: nodes had not caught up, or could not be read{counts}"
        if self.lost or self.doubled:
            return f"{label}{counts}"
        if self.is_complete and self.swapped:
            return f"no update lost or doubled{counts}"
        return f"{'no swap succeeded' if self.is_complete else 'the final values were not read'}{counts}"

    def advice_on(self, context: AdviceContext) -> Advice:
        if self.lost or self.doubled or self.diverged:
            return self.usual_advice
        return self.if_no_swap if self.is_complete else self.if_not_read


def _swap_counts(found: SwapsCounted) -> str:
    counts = {
        "swapped": found.swapped,
        f"conflict{plural_s(found.conflicts)}": found.conflicts,
        "indeterminate": found.indeterminate,
    }
    return ", ".join(f"{count:,} {what}" for what, count in counts.items() if count)
