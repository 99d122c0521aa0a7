"""The values that this program writes for itself, in a store that takes only a few bytes."""

from dataclasses import replace

import pytest

from confman_tui.workloads.data.claims import TierOwner
from confman_tui.workloads.registers import parse_register_value, register_value


@pytest.mark.parametrize("max_bytes", [8, 64, 256, 1024])
def test_a_claim_fits_and_tells_its_renewals_and_its_owner_apart(max_bytes):
    me = TierOwner.this_program().fitted_to(max_bytes)
    texts = {me.claim_text(renewals) for renewals in (0, 1, 100_000)}
    assert len(texts) == 3
    assert all(len(text) <= max_bytes and TierOwner.parse(text) == me for text in texts)
    assert (me.is_this_program, me.may_expire) == (True, False)
    other = replace(TierOwner.this_program(), host="elsewhere").fitted_to(max_bytes)
    assert (other.is_this_program, other.has_exited, other.may_expire) == (False, False, True)


@pytest.mark.parametrize("max_bytes", [8, 16, 256])
def test_a_register_value_fits_and_is_not_that_of_another_run(max_bytes):
    text = register_value("0123abcd", 4711, max_bytes)
    assert len(text) <= max_bytes
    assert parse_register_value("0123abcd", text, max_bytes) == 4711
    assert parse_register_value("0123abce", text, max_bytes) is None
