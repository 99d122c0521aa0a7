"""A process is known by its pid and its start, however psutil hashes it."""

from dataclasses import replace

import psutil
import pytest

from confman_tui.core.machine.processes import identity_of, still_runs
from confman_tui.workloads.data.claims import TierOwner


@pytest.fixture(autouse=True)
def hash_of_psutil_8(monkeypatch):
    monkeypatch.setattr(psutil.Process, "__hash__", lambda process: hash(process.pid))


def test_a_later_process_with_the_same_pid_is_another_one(monkeypatch):
    owner = TierOwner.this_program()
    assert (still_runs(owner.pid, owner.identity), owner.has_exited) == (True, False)
    real = psutil._psplatform.Process.create_time
    monkeypatch.setattr(psutil._psplatform.Process, "create_time", lambda *words, **named: real(*words, **named) + 5)
    assert (still_runs(owner.pid, owner.identity), owner.has_exited) == (False, True)


@pytest.mark.parametrize(
    ("kernel_start", "saved"), [(4321.07, "1b24b118e80f8eab"), (1_799_000_000.123456, "1361b1df4030420e")]
)
def test_the_identity_that_0_11_0_saved_is_still_that_of_its_process(monkeypatch, kernel_start, saved):
    """0.10.0 and 0.11.0 saved psutil 7's hash. The start times are of Linux's kind, and of macOS's."""
    owner = replace(TierOwner.this_program(), pid=1, started=1.0, identity=saved)

    def create_time(process, monotonic=False):
        return kernel_start if monotonic else 1_800_000_000.0  # the clock was set

    monkeypatch.setattr(psutil._psplatform.Process, "create_time", create_time)
    monkeypatch.setattr(TierOwner, "on_this_machine", True)
    assert identity_of(1) == saved
    assert not owner.has_exited
    assert replace(owner, identity="of an earlier process").has_exited
