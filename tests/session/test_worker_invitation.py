"""What a session says about how workers join."""

import pytest

from confman_tui.load.workers.plan import WorkerPlan
from confman_tui.session.workers import join_command_text, public_bind_warning
from confman_tui.settings.worker_token import TOKEN_VARIABLE, default_token

TOKEN = "00112233445566778899aabbccddeeff"


def test_the_line_holds_the_token_only_where_this_program_made_it():
    own = join_command_text(WorkerPlan(0, 1, token=default_token()), "here:5")
    assert own == f"workers join: {TOKEN_VARIABLE}={default_token()} confman-tui worker --master here:5"
    given = join_command_text(WorkerPlan(0, 1, token=TOKEN), "here:5")
    assert given == f"workers join: confman-tui worker --master here:5 (with {TOKEN_VARIABLE} as it is set here)"


@pytest.mark.parametrize(
    ("host", "open_to_others"),
    [("127.0.0.1", False), ("localhost", False), ("0.0.0.0", True), ("*", True), ("10.0.0.1", True), ("bench-1", True)],
)
def test_an_address_open_to_other_machines_is_reported(host, open_to_others):
    sentence = public_bind_warning(WorkerPlan(0, 1, (host, 5), token=TOKEN))
    assert bool(sentence) is open_to_others
    assert TOKEN not in sentence
