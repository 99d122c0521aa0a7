"""The tests' own retries need evidence of a stall from outside the program, and are reported."""

import signal
import time

import pytest

from tests.support.disturbed import STALL_S, TRIES, StallRetry, Witness, undisturbed


def witness_of(*stalls_s):
    left = list(stalls_s)

    class Scripted:
        def __init__(self, folder):
            pass

        def end(self):
            return left.pop(0)

    return Scripted


def test_a_spoiled_run_without_a_stall_is_not_repeated(tmp_path, recwarn):
    result, _ = undisturbed(lambda folder: folder.name, tmp_path, lambda _: True, witness_of(0.01))
    assert (result, list(recwarn)) == ("try-1", [])


def test_a_good_run_is_not_repeated_after_a_stall(tmp_path, recwarn):
    result, _ = undisturbed(lambda folder: folder.name, tmp_path, lambda _: False, witness_of(2.0))
    assert (result, list(recwarn)) == ("try-1", [])


def test_each_retry_is_reported_and_the_last_result_counts(tmp_path):
    with pytest.warns(StallRetry, match=r"the machine stalled for 0\.40 s") as reported:
        result, folder = undisturbed(lambda folder: folder.name, tmp_path, lambda _: True, witness_of(*[0.4] * TRIES))
    assert (result, folder.name, len(reported)) == (f"try-{TRIES}", f"try-{TRIES}", TRIES - 1)


def test_the_witness_notices_that_it_did_not_run(tmp_path):
    witness = Witness(tmp_path)
    witness.process.send_signal(signal.SIGSTOP)
    time.sleep(STALL_S + 0.25)  # the stall itself
    witness.process.send_signal(signal.SIGCONT)
    assert witness.end() >= STALL_S
    assert list(tmp_path.iterdir()) == []
