"""Warns of a cluster that keeps electing without our doing."""

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from math import ceil

from msgspec import structs

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.periods import Period
from confman_tui.elections.diagnosis.causes import DiagnosedCause
from confman_tui.elections.election import Election
from confman_tui.elections.record.shared_traits import MANY_ELECTIONS, ElectionTrait, TraitKind, shared_trait, unplanned
from confman_tui.elections.text.of_traits import trait_text
from confman_tui.findings.advice import Advice
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.results.timeline.excused_failures import AFTERMATH_S

CHECK = "frequent elections"
WINDOW_S = 300.0


class FrequentElections(Statement, frozen=True):
    """``count`` of ``total`` elections began within ``seconds``. Of the total, ``sharing`` have the `ElectionTrait`
    that ``trait``, ``cause`` and the node make up."""

    kind = "frequent_elections"
    usual_advice = Advice("frequent elections", "read their diagnoses")
    count: int
    seconds: float
    total: int
    sharing: int = 0
    trait: TraitKind | None = None
    cause: DiagnosedCause | None = None

    def sentence(self, names: NodeNames) -> str:
        text = f"{self.count:,} elections began within {ceil(self.seconds)} s"
        if self.total > self.count:
            text += f", of {self.total:,} in all"
        if self.trait is None:
            return text
        trait = ElectionTrait(self.trait, cause=self.cause)
        return f"{text}; {trait_text(trait, self.nodes_text(names), self.sharing, self.total)}"


def frequent_elections(elections: Iterable[Election], disturbed: Sequence[Period] = ()) -> FrequentElections | None:
    """Elections don't count in the periods in which we ``disturbed`` the cluster, or just after them."""
    counted = [
        election
        for election in unplanned(elections)
        if not any(start <= election.origin <= end + AFTERMATH_S for start, end in disturbed)
    ]
    origins = sorted(election.origin for election in counted)
    windows = (range(first, bisect_right(origins, origin + WINDOW_S)) for first, origin in enumerate(origins))
    densest = max(windows, key=len, default=range(0))
    if len(densest) < MANY_ELECTIONS:
        return None
    first = origins[densest[0]]
    last = origins[densest[-1]]
    found = FrequentElections(len(densest), round(last - first, 3), len(counted), began_at=first, ended_at=last)
    if (shared := shared_trait(counted)) is None:
        return found
    trait, sharing = shared
    nodes = () if trait.node is None else (trait.node,)
    return structs.replace(found, sharing=sharing, trait=trait.kind, cause=trait.cause, nodes=nodes)


def frequent_elections_finding(elections: Iterable[Election], disturbed: Sequence[Period]) -> Finding | None:
    statement = frequent_elections(elections, disturbed)
    return None if statement is None else Finding.of_check(CHECK, FindingStatus.WARNING, statement)
