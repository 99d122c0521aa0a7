"""Checks reads of registers (single test keys) for three separate guarantees, as clusters differ in what they promise.

*Linearizability*: one order of all operations, true to their times, explains each read. Each register is checked by
itself, which is equivalent to checking all together (Herlihy, Wing: locality).

*Freshness*: a read is stale if a later write had been acknowledged before the read was sent. Its age is how long the
value had been overwritten by then, uncertain by half the duration of the overwriting write. An indeterminate write may
take effect after later writes, so its value never counts as stale.

*Session guarantees* (Terry and others: Session Guarantees for Weakly Consistent Replicated Data, 1994): the writer
reads nothing older than its last acknowledged write (read your writes), and no client reads anything older than it has
read before (monotonic reads).

The operations come from `confman_tui.workloads.registers`: one writer stores rising numbers, and one reader for each
node reads them. So a lower number is an older value, and 0 stands for a key that does not exist yet.
"""

from bisect import bisect_left, bisect_right
from collections import Counter, defaultdict
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum

from confman_tui.cluster.injected_fault import Fault
from confman_tui.history.linearizability import MAX_STEPS, Search
from confman_tui.history.operation import Operation
from confman_tui.history.register import (
    INVALID_VALUE,
    NOT_READY,
    WRITER,
    apply_to_register,
    reader_name,
    register_history,
)
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.settings.faults.kinds import ALL_FAULTS

MIN_READS = 20
"""With fewer successful reads, a register's check is inconclusive."""
MAX_LISTED_READS = 1000
AFTER_FAULT_S, AFTER_OWN_FAULT_S = 5.0, 60.0
"""A fault is blamed for stale reads until this many seconds after its end. The longer time applies to reads from the
faulted node itself, because Confman may take half a minute to catch up."""


class ReadGuarantee(StrEnum):
    FRESH = "fresh"
    """A read returns no value that had already been overwritten."""
    READ_YOUR_WRITES = "read your writes"
    MONOTONIC = "monotonic reads"
    WRITTEN = "written"
    """A read returns only values that have been written."""


@dataclass(frozen=True, slots=True)
class StaleRead:
    """A read that violated the guarantees listed in ``broke``."""

    key: str
    client: str
    node: str
    at: float
    """When the read was sent."""
    value: int
    newest: int
    """The newest value that had been acknowledged, or read by this client, by then."""
    broke: tuple[ReadGuarantee, ...]
    age_s: float | None = None
    """How long the value had been overwritten when the read was sent, ± ``uncertainty_s``; None if not stale."""
    uncertainty_s: float = 0.0
    fault: Fault | None = None
    """The injected fault that was active during the read or shortly before, if any."""
    ready: bool = True
    """Whether the node was ready at the last poll before the read."""


@dataclass(frozen=True, slots=True)
class ReadsVerdict:
    """The result of checking the reads of all registers. The ``…_broken`` fields count violations of a guarantee."""

    reads: int = 0
    """Reads with a valid response."""
    refused: int = 0
    """Failed reads: no response, or the node said that it does not serve."""
    writes: int = 0
    """Acknowledged writes."""
    registers: int = 0
    linearizable: bool | None = None
    """Whether an order of all operations explains every read; None: the search gave up, or there were too few reads."""
    stale: int = 0
    stale_by_node: dict[str, int] = field(default_factory=dict)
    stale_unready: int = 0
    """Stale reads from nodes that were not ready: a client that reads from ready nodes only does not get them."""
    oldest_s: float | None = None
    """The largest age of a stale read, ± ``oldest_uncertainty_s``."""
    oldest_uncertainty_s: float = 0.0
    read_your_writes_broken: int = 0
    monotonic_broken: int = 0
    wrong: int = 0
    """Reads that gave a value that had not been written by then."""
    broken: tuple[StaleRead, ...] = ()
    """The first 1,000 reads that violated a guarantee, in time order."""
    enough: bool = False
    """Whether each register was read often enough and no operation was dropped, so that 0 stale reads is reliable."""
    note: str = ""
    """Why the check is inconclusive or partial."""
    promised: bool | None = None
    """Whether the system promises that these reads are linearizable; None: not known."""
    promise: str = ""
    """A sentence that says whether the system promises linearizable reads, and why."""
    unobserved_s: float = 0.0
    """For how much of the run the process that reads the registers was dead or stood still."""

    @property
    def conclusive(self) -> bool:
        return self.linearizable is not None

    @property
    def unexplained(self) -> bool:
        """Whether the reads are not linearizable, or returned a value that was never written."""
        return self.linearizable is False or self.wrong > 0


def analyse_reads(
    writes: Sequence[Operation],
    reads: Sequence[Operation],
    faults: Sequence[Fault] = (),
    *,
    min_reads: int = MIN_READS,
    max_steps: int = MAX_STEPS,
    on_not_linearizable: Callable[[Operation], None] = lambda read: None,
) -> ReadsVerdict:
    """Check all registers. Each register's writes must be in sending order; ``max_steps`` is shared by all."""
    broken: list[StaleRead] = []
    verdicts: list[bool | None] = []
    few = 0
    by_key: dict[str, tuple[list[Operation], list[Operation]]] = defaultdict(lambda: ([], []))
    for write in writes:
        by_key[write.key][0].append(write)
    for read in reads:
        by_key[read.key][1].append(read)
    for of_writes, of_reads in by_key.values():
        register = Register()
        for write in of_writes:
            register.add(write)
        successful = sorted((read for read in of_reads if read.ok), key=lambda read: read.start)
        broken += [one for read in successful if (one := register.check_read(read, faults)) is not None]
        search = Search(register_history([*of_writes, *successful]), 0, apply_to_register)
        if (verdict := search.run(max_steps // len(by_key))) is False:
            on_not_linearizable(search.culprit)
        # a violation counts however few reads there were
        if len(successful) < min_reads and verdict is not False:
            few, verdict = few + 1, None
        verdicts.append(verdict)
    return _build_verdict(writes, reads, sorted(broken, key=lambda one: one.at), verdicts, few, min_reads)


def _build_verdict(
    writes: Sequence[Operation],
    reads: Sequence[Operation],
    violations: Sequence[StaleRead],
    verdicts: Sequence[bool | None],
    few: int,
    min_reads: int,
) -> ReadsVerdict:
    """Combine the results of all registers. ``verdicts`` says for each register whether it is linearizable, or is None
    if that is undecided. ``few`` counts the registers that are undecided because they had too few reads.

    One register that is not linearizable decides the result. A pass needs evidence from every register, so the result
    is undecided, with a note, in these cases:

    - No register was read, or some register too rarely. With 40 good reads of one register and 3 of the other, stale
      reads of the second may have been missed.
    - The search for an order gave up on a register.
    - No write was acknowledged, or even sent. No value was then certainly overwritten, so no read could be stale.

    ``enough`` is for a threshold on stale reads. Those are counted without the search, so it may have given up.
    """
    stale = [one for one in violations if ReadGuarantee.FRESH in one.broke]
    oldest = max(stale, key=lambda one: one.age_s or 0.0, default=None)
    broken = Counter(guarantee for violation in violations for guarantee in violation.broke)
    refused = sum(not read.ok for read in reads)
    notes = _notes_on_undecided(verdicts, few, min_reads)
    acknowledged = sum(write.outcome is WriteOutcome.ACKNOWLEDGED for write in writes)
    had_no_value = bool(verdicts) and not acknowledged
    if had_no_value:
        notes.append("no write to a register was acknowledged, so no read could be stale")
    linearizable: bool | None = False not in verdicts
    if linearizable and notes:
        linearizable = None
    return ReadsVerdict(
        reads=len(reads) - refused,
        refused=refused,
        writes=acknowledged,
        registers=len(verdicts),
        linearizable=linearizable,
        stale=len(stale),
        stale_by_node=dict(Counter(one.node for one in stale)),
        stale_unready=sum(not one.ready for one in stale),
        oldest_s=oldest.age_s if oldest is not None else None,
        oldest_uncertainty_s=oldest.uncertainty_s if oldest is not None else 0.0,
        read_your_writes_broken=broken[ReadGuarantee.READ_YOUR_WRITES],
        monotonic_broken=broken[ReadGuarantee.MONOTONIC],
        wrong=broken[ReadGuarantee.WRITTEN],
        broken=tuple(violations[:MAX_LISTED_READS]),
        enough=bool(verdicts) and not few and not had_no_value,
        note="; ".join(notes),
    )


def _notes_on_undecided(verdicts: Sequence[bool | None], few: int, min_reads: int) -> list[str]:
    notes = []
    if not verdicts:
        notes.append("no register was read")
    if few:
        notes.append(f"{few} of {len(verdicts)} registers had fewer than {min_reads} reads: too few to check")
    if undecided := sum(verdict is None for verdict in verdicts) - few:
        notes.append(f"the linearizability search gave up on {undecided} of {len(verdicts)} registers")
    return notes


class Register:
    """The state of one register: its writes so far, and what its readers have read."""

    def __init__(self, *, live: bool = False) -> None:
        """With ``live``, the run is still going on, and a value above all known ones belongs to a write in flight."""
        self._live = live
        self._largest = 0
        self._by_value: dict[int, Operation] = {}
        self._acknowledged: list[Operation] = []
        """The acknowledged writes. There is one writer, so their values and ends ascend together."""
        self._max_read_by_client: dict[str, int] = {}

    def add(self, write: Operation) -> None:
        """Add a finished write. Writes must be added in order."""
        self._by_value[write.value] = write
        self._largest = write.value
        if write.outcome is WriteOutcome.ACKNOWLEDGED:
            self._acknowledged.append(write)

    def check_read(self, read: Operation, faults: Sequence[Fault]) -> StaleRead | None:
        """Return the read's violations, or None. Pass reads in order, each after the writes that preceded it.

        A value that nobody can have written violates only `ReadGuarantee.WRITTEN`. It is not remembered for the client,
        or all of that client's later reads would seem to go backwards. Any other value may be too old in two ways:

        - Stale: write 2 takes from 2.0 to 2.1 s, and a read that is sent at 2.4 s returns 1. The write took effect at
          some time in between, so the age is 0.35 s, give or take 0.05 s. If the writer sent the read, it has also
          missed its own write.
        - Not monotonic: write 2 takes from 2.0 to 3.0 s, and a client reads 2 at 2.2 s and then 1 at 2.4 s. That read
          is not stale, because write 2 has not been acknowledged yet.

        Neither applies if write 1 is indeterminate: it may have taken effect after write 2.
        """
        client, overwriting, seen = reader_name(read), None, 0
        broke = [ReadGuarantee.WRITTEN]
        if self._value_may_have_been_written(read):
            overwriting, seen = self._overwritten_by(read.value, read.start), self._max_read_by_client.get(client, 0)
            self._max_read_by_client[client] = max(seen, read.value)
            broke = [] if overwriting is None else [ReadGuarantee.FRESH]
            broke += [ReadGuarantee.READ_YOUR_WRITES] if broke and read.client == WRITER else []
            broke += [ReadGuarantee.MONOTONIC] if read.value < seen and self._is_settled(read.value) else []
        if not broke:
            return None
        place = bisect_left(self._acknowledged, read.start, key=lambda write: write.end)
        newest = max(seen, self._acknowledged[place - 1].value if place else 0)
        value = 0 if read.value == INVALID_VALUE else read.value
        stale = StaleRead(read.key, client, read.node, read.start, value, newest, tuple(broke))
        if overwriting is not None:
            half = (overwriting.end - overwriting.start) / 2
            stale = replace(stale, age_s=read.start - overwriting.end + half, uncertainty_s=half)
        return replace(stale, fault=_likely_fault(read, faults), ready=read.revision != NOT_READY)

    def _overwritten_by(self, value: int, before: float) -> Operation | None:
        """Return the write that certainly replaced this value and was acknowledged before ``before``, if any."""
        if not self._is_settled(value):
            return None
        place = bisect_right(self._acknowledged, value, key=lambda write: write.value)
        later = self._acknowledged[place] if place < len(self._acknowledged) else None
        return later if later is not None and later.end < before else None

    def _is_settled(self, value: int) -> bool:
        """Return whether the value can't reappear after later values: its write was acknowledged, or it has none."""
        write = self._by_value.get(value)
        return write is None or write.outcome is WriteOutcome.ACKNOWLEDGED

    def _value_may_have_been_written(self, read: Operation) -> bool:
        if read.value == INVALID_VALUE:
            return False
        if read.value == 0:
            return True
        write = self._by_value.get(read.value)
        if write is None:
            return self._live and read.value > self._largest
        return write.outcome is not WriteOutcome.REFUSED and write.start <= read.end


def _likely_fault(read: Operation, faults: Sequence[Fault]) -> Fault | None:
    """Return the fault that was active at a read or had just ended, preferring a fault of the read's node.

    ``faults`` also has the steps that undid them, in time order. If n1 is paused at 2 s and resumed at 4 s, the pause
    is blamed for stale reads from n1 until 64 s, and for those from other nodes until 9 s.
    """
    latest: dict[str, Fault] = {}
    for fault in faults:
        if fault.kind in ALL_FAULTS and fault.at <= read.start:
            latest[fault.node] = fault
        elif read.start - fault.at > (AFTER_OWN_FAULT_S if fault.node == read.node else AFTER_FAULT_S):
            latest.pop(fault.node, None)
    return max(latest.values(), key=lambda fault: (fault.node == read.node, fault.at), default=None)
