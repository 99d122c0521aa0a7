"""Records when each step of an election in progress was seen. No I/O."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace

from confman_tui.cluster.downtime.gaps import WriteStream
from confman_tui.cluster.election_cause import GONE_S, AnswerLog, Answers, Evidence, judge
from confman_tui.cluster.elections import Election, ElectionCause, Fault
from confman_tui.cluster.states import Poll, PollKind
from confman_tui.cluster.transfer import transfer_evidence

LEFT_WITHIN_S = 3.0
"""A member that is gone from the list this soon after the election has left. Consul removes a failed one later."""


@dataclass(frozen=True, slots=True)
class Step:
    """When a step of an election was seen: the time at which the poll was sent."""

    at: float
    uncertainty: float
    """How much earlier it may have happened, in seconds."""


@dataclass(slots=True)
class OpenElection:
    """What is known so far about an election in progress, in absolute times."""

    fault: Fault | None
    origin: float
    old_leader: str
    term_before: int | None
    lost: Step
    lost_seen: float
    """When the response that showed the loss arrived."""
    term: Step | None = None
    claim: Step | None = None
    serving: Step | None = None
    serving_seen: float = 0.0
    agree: Step | None = None
    new_leader: str | None = None
    term_after: int | None = None
    ended: Election | None = None
    """The result, once only the recovery is still awaited."""
    load_since: float = 0.0
    """Since when the load had been constant when the leader was lost."""
    fell: float = 0.0
    """When the old leader was last lost: it may lead again for a moment without serving a write."""
    leading_since: float = 0.0
    """When the old leader was first seen to lead."""
    joined: float | None = None
    """When the old leader first named a leader in a higher term. A cut-off node may raise its term alone."""
    stepped_down: bool = False
    left: bool = False
    """See `ElectionEvidence.left`."""
    answers: Answers | None = None
    """The responses around the first sign of another leader, once they are complete."""

    def polled(self, poll: Poll, log: AnswerLog) -> None:
        if poll.node == self.old_leader and self.joined is None:
            if poll.kind is not PollKind.ANSWER:
                self.left = self.left or (self.stepped_down and poll.kind is PollKind.REFUSED and self.ended is None)
            elif poll.ready and self._is_after_its_term(poll):
                self.joined = poll.sent
            elif not poll.ready and poll.term == self.term_before:
                self.stepped_down = True
        if self.answers is None and self.stood is not None and poll.answered >= self.stood.at + GONE_S:
            self.answers = log.kept()

    def _is_after_its_term(self, poll: Poll) -> bool:
        """Return whether the old leader is in a higher term or, without terms, has stopped claiming to lead."""
        return poll.role != "leader" if poll.term is None else poll.term > (self.term_before or 0)

    @property
    def stood(self) -> Step | None:
        """The first sign of a successor: a higher term or, on a system without terms, its claim."""
        return self.term or (self.claim if self.term_before is None else None)

    def removed(self, at: float) -> None:
        self.left = self.left or self.serving is None or at - self.serving.at < LEFT_WITHIN_S

    def is_written(self, writes: WriteStream) -> bool:
        """Return whether a write was acknowledged and processed since the new leader began to serve."""
        until = writes.settled_until
        return self.serving is not None and until is not None and until > self.serving.at

    def figures(self, writes: WriteStream, reads: Iterable[tuple[float, float, int, int]]) -> Election:
        """Return the election as known so far. ``reads``: (start, end, succeeded, failed), weighted by overlap."""
        serving = self.serving
        steps = (self.lost, self.term, self.claim, serving, self.agree)

        def since(step: Step | None) -> float | None:
            # A poll sent just before the fault can be the first to be affected.
            return None if step is None else max(0.0, step.at - self.origin)

        gap = writes.history.longest_gap(self.origin, serving.at) if serving is not None else None
        window, counts = gap if gap is not None and self.is_written(writes) else (None, False)
        first = None if window is None or window.end is None else max(0.0, window.end - self.origin)
        rounds = 0
        if self.term_before is not None and self.term_after is not None:
            rounds = max(0, self.term_after - self.term_before)
        until = self.origin + first if first is not None else serving.at if serving is not None else self.lost.at
        reads_ok, reads_failed = _reads_between(reads, self.origin, until)
        return Election(
            origin=self.origin,
            fault=self.fault,
            old_leader=self.old_leader,
            new_leader=self.new_leader,
            term_before=self.term_before,
            term_after=self.term_after,
            rounds=rounds,
            lost_s=since(self.lost),
            term_s=since(self.term) if rounds else None,
            claim_s=since(self.claim),
            serving_s=since(serving),
            agree_s=since(self.agree),
            first_write_s=first,
            without_writes_s=window.seconds if window is not None and counts else None,
            uncertainty_s=max(step.uncertainty for step in steps if step is not None),
            write_uncertainty_s=window.uncertainty_s if window is not None else 0.0,
            detected_s=max(0.0, self.lost_seen - self.origin),
            writes_from_poll=window is not None and window.from_poll,
            intended_writes=window.intended if window is not None and counts else 0,
            longest_wait_s=window.longest_wait_s if window is not None and counts else 0.0,
            reads_ok=reads_ok,
            reads_failed=reads_failed,
        )

    def judged(
        self, figures: Election, voters: Collection[str], log: AnswerLog, suspect: str, *, transfers: bool
    ) -> Election:
        """Return the election with its cause, if a leader was elected or an injected fault is known.

        For ``suspect``, see `ElectionEvidence`; ``transfers``: whether the system's leaders can hand over.
        """
        if figures.stalled:
            return figures
        fault, known = self.fault, self._evidence(voters, log, suspect)
        handover = transfer_evidence(known, figures) if transfers and known is not None else ""
        if fault is not None:
            of = "the old leader" if fault.node == self.old_leader else "another node, which left no quorum"
            evidence = f"{fault.kind} of {of}" + ", which handed over" * bool(handover)
            return replace(figures, cause=ElectionCause.INJECTED, evidence=evidence, transfer=bool(handover))
        if handover:
            return replace(figures, cause=ElectionCause.TRANSFER, evidence=handover, transfer=True)
        if known is None:
            return figures
        found = judge(known)
        return replace(figures, cause=found.cause, evidence=found.evidence)

    def _evidence(self, voters: Collection[str], log: AnswerLog, suspect: str) -> Evidence | None:
        answers = self.answers or log.kept()
        if self.serving is None or self.stood is None or not answers.polls:
            return None
        polls = [poll for poll in answers.polls if poll.node in voters or poll.node == self.old_leader]
        return Evidence(
            self.old_leader,
            len({*voters, self.old_leader}),
            self.leading_since,
            self.fell,
            self.stood.at,
            self.serving.at,
            self.joined,
            replace(answers, polls=polls),
            suspect,
            log.look_back_s,
            self.stepped_down,
            self.left,
        )


def _reads_between(stretches: Iterable[tuple[float, float, int, int]], since: float, until: float) -> tuple[int, int]:
    ok = failed = 0.0
    for start, end, some_ok, some_failed in stretches:
        length = end - start
        within = min(end, until) - max(start, since)
        share = within / length if length > 0 else float(since <= start <= until)
        if share > 0:
            ok += some_ok * share
            failed += some_failed * share
    return round(ok), round(failed)
