"""`Advice`: what to do about a statement, and `AdviceContext`, to which it is fitted."""

from dataclasses import KW_ONLY, dataclass, replace

import msgspec

RENEW_CREDENTIALS = "renew the credentials, with access to bench-"
"""All keys that the benchmark writes begin with "bench-"."""
RUN_AGAIN = "run it again to its end"
MEASURE_PRECISELY = "measure more precisely, with more writes on an idle machine, or raise the limit"


@dataclass(frozen=True, slots=True)
class Advice:
    """What to do about one cause of a warning."""

    label: str
    """The word by which ``confman-tui docs`` finds the warning."""
    text: str = ""
    """Empty for a note."""
    _: KW_ONLY
    is_general: bool = True
    """Whether it holds for the label whatever the cause, and so for a finding of which only the label is known."""
    on_own_cluster: str = ""
    """Replaces ``text`` for a demo or launched cluster."""
    is_on_broken_promise: bool = False
    """Whether the store has a bug, so that a clue in the finding's example says better where to look."""
    follows_from_fault: bool = False
    """Whether an injected fault that was never undone explains the warning."""

    @classmethod
    def to_look_at_nodes(cls, label: str, *, follows_from_fault: bool = False) -> Advice:
        # `status` can't reach a cluster that has ended
        text = "run `confman-tui status`, and read the nodes' logs"
        in_folder = "read the nodes' logs in the run's folder"
        return cls(label, text, on_own_cluster=in_folder, follows_from_fault=follows_from_fault)

    def for_cause(self, text: str) -> Advice:
        """Return an advice with the same label, for one of the warning's causes."""
        return Advice(self.label, text, is_general=False)


class AdviceContext(msgspec.Struct, frozen=True, kw_only=True):
    """What holds for any of the runs that have a finding. Advice is fitted to it, so that it names no flag that is
    given already or does not apply."""

    flags: frozenset[str] = frozenset()
    """The flags of the commands that repeat the runs, such as ``--warmup``."""
    report_command: str = ""
    """Empty unless one saved run has the finding."""
    is_own_cluster: bool = False
    """Whether this program started the cluster, and so has ended it."""
    takes_warmup: bool = True
    had_warmup: bool = False
    had_probe_interval: bool = False
    had_rate: bool = False
    was_rate_given: bool = False
    """Whether the user chose the rate of every run. In a trial, the search has chosen it."""
    was_generator_bound: bool = False
    had_too_much_load: bool = False
    """Whether this machine was the limit, or requests were throttled or never sent."""
    was_stopped_by_program: bool = False
    had_incident: bool = False
    """Whether there was a fault, an election or write downtime."""
    had_fault: bool = False
    had_fault_command: bool = False
    has_lasting_fault: bool = False
    has_failed_without_fsync: bool = False
    has_lost_writes: bool = False
    has_unread_nodes: bool = False

    def on_warmup(self, advice: Advice, otherwise: str) -> Advice:
        """Fit the advice to add ``--warmup``. ``otherwise`` is for a command that does not take that flag."""
        if not self.takes_warmup:
            return replace(advice, text=otherwise)
        return replace(advice, text="use a longer --warmup") if self.had_warmup else advice


def look_at(place: str) -> str:
    """Return advice on a store's bug, for its author and for someone who only runs it."""
    return f"in the store, check {place}; or send this to its authors"


ON_FAILED_RUN = Advice("failed", "see why with `confman-tui runs show`, and a failed run's ID")
ON_UNLIKE_RUNS = Advice("not comparable", "run both sides with the same settings")


def as_clause(sentences: str) -> str:
    """Return a health finding's advice in the form of all other advice."""
    return sentences[:1].lower() + sentences[1:].removesuffix(".")
