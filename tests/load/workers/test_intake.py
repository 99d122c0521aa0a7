"""Which of a worker's messages reach the run."""

from types import SimpleNamespace

import pytest

from confman_tui.load.workers.master_side.intake import Intake
from confman_tui.load.workers.protocol.messages import MessageKind, WorkerDrained


@pytest.mark.parametrize(
    ("run_number", "is_in_run", "is_passed_on"),
    [(2, True, True), (1, True, False), (2, False, False)],
    ids=["of this run", "late from the previous run", "of a worker without a share"],
)
def test_only_the_messages_of_the_present_runs_workers_count(run_number, is_in_run, is_passed_on):
    received = []
    worker = SimpleNamespace(in_run=is_in_run, message_count=0, is_flooding=False)
    run = SimpleNamespace(on_message=lambda worker, message: received.append(message))
    master = SimpleNamespace(workers={"id": worker}, run=run, run_number=2)
    drained = WorkerDrained(run_number, 100.0, 5, 5)

    Intake(master).on_message("id", SimpleNamespace(type=MessageKind.MESSAGE, data=drained))

    assert received == ([drained] if is_passed_on else [])
