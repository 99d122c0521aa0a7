"""What the read-back expects of each key, however its writes are split into slices."""

import asyncio

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from confman_tui.checks.durability import slices
from confman_tui.checks.durability.rules import KeyState, expectation_of
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome
from tests.support.operations import log_of, put


@given(
    st.lists(
        st.tuples(st.sampled_from("abcdef0123456789"), st.integers(1, 3), st.sampled_from(list(WriteOutcome)[:3]))
    ),
    st.integers(1, 5),
    st.one_of(st.none(), st.sets(st.integers(0, 30))),
)
def test_slices_hold_each_key_once_with_all_its_writes(writes, size, positions):
    """However the keys repeat, and though the bitmap that finds repeated ones errs for some."""
    log = OperationLog()
    by_key: dict[str, list[Operation]] = {}
    for number, (letter, digest, outcome) in enumerate(writes):
        booked = put("ns", f"key-{letter * 12}", digest, float(number), number + 0.5, "n", outcome)
        by_key.setdefault(booked.key, []).append(booked)
        log.extend([put("ns", booked.key, digest, booked.start, booked.end, "n", outcome)])
    wanted = set(by_key)
    if positions is not None:
        wanted = {f"key-{letter * 12}" for number, (letter, _, _) in enumerate(writes) if number in positions}

    async def pieces():
        return [work async for work in slices.slices_of(log, "ns", positions, 100)]

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(slices, "MAX_SLICE_KEYS", size)
        works = asyncio.run(pieces())
    found = [(key, demanded) for work in works for key, demanded in work.expectations.items()]
    assert len(found) == len(dict(found)), "each key once"
    assert dict(found) == {key: expectation_of(by_key[key]) for key in wanted}
    assert all(work.namespace_key_count == 100 + len(by_key) for work in works)


outcomes = st.sampled_from(list(WriteOutcome)[:3])
one_key = st.lists(
    st.builds(
        lambda digest, start, length, outcome: put("ns", "k", digest, start, start + length, "n", outcome),
        st.integers(1, 4),
        st.integers(0, 20).map(float),
        st.integers(0, 5).map(float),
        outcomes,
    ),
    min_size=1,
    max_size=5,
)


@example([put("ns", "k", n, 3.0 * n, 3.0 * n + 1, "n", WriteOutcome.ACKNOWLEDGED) for n in (1, 2)], 1)
@given(one_key, st.one_of(st.none(), st.integers(1, 5)))
def test_possible_values_are_those_that_some_order_of_the_writes_leaves(writes, shown):
    """Against all orders in which the writes can have happened, each between its start and its end (or, unknown, at
    any later time, or never)."""
    acknowledged = [write for write in writes if write.outcome is WriteOutcome.ACKNOWLEDGED]
    possible: set[int | None] = set()
    if not acknowledged:
        possible.add(None)
    for last in writes:
        if last.outcome in (WriteOutcome.REFUSED, WriteOutcome.NOT_SENT):
            continue
        after = [other for other in acknowledged if other is not last and other.start > last.end]
        if last.outcome is WriteOutcome.UNKNOWN or not after:
            possible.add(last.value)
    seen = expectation_of(writes).classify(shown)
    if shown in possible:
        assert seen in (KeyState.GOOD, KeyState.NOTHING)
    elif acknowledged:
        assert seen in (KeyState.ABSENT if shown is None else KeyState.OTHER, KeyState.PHANTOM)
    else:
        refused = {write.value for write in writes if write.outcome is WriteOutcome.REFUSED}
        assert (seen is KeyState.PHANTOM) == (shown in refused)


def written(key, digest, start, end):
    return put("ns", key, digest, start, end)


@pytest.mark.parametrize(
    ("writes", "sampled", "seeded", "allowed"),
    [
        pytest.param([written("k", 1, 1, 3), written("k", 2, 2, 4)], None, "", {"k": {1, 2}}, id="concurrent writes"),
        pytest.param([written("k", 1, 1, 2), written("k", 2, 3, 4)], {0}, "", {"k": {2}}, id="sampled, then replaced"),
        pytest.param([written("k", 1, 1, 2), written("l", 2, 3, 4)], {1}, "", {"l": {2}}, id="not sampled"),
        pytest.param([written("k", 1, 1, 2)], set(), "ks", {"k": {1}, "s": {9}}, id="seeded keys are always read"),
    ],
)
async def test_a_slice_allows_the_values_that_all_writes_of_a_key_leave(writes, sampled, seeded, allowed):
    seeds = {key: Operation(Kind.SEED, "ns", key, 9, 0, 0, "", WriteOutcome.ACKNOWLEDGED) for key in seeded}
    (key_slice,) = [part async for part in slices.slices_of(log_of(*writes), "ns", sampled, 0, seeds)]
    assert {key: set(expected.allowed) for key, expected in key_slice.expectations.items()} == allowed
