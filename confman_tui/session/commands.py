"""The commands that a front end can give the session, as a protocol, so that tests can use a fake."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from confman_tui.cluster.elections import FaultKind
from confman_tui.faults.injector import FaultPlan
from confman_tui.session.events import Sink
from confman_tui.settings.volume import Volume


class SessionCommands(Protocol):
    """Commands to the session. All but `preview_fault` return at once, and all are thread-safe; their effects are
    reported as events.

    If a command is not possible now, a `NoticeGiven` says why.
    """

    def start(self, sink: Sink) -> None:
        """Begin: start the demo cluster if asked, find the cluster, seed. Events go to ``sink``."""

    def run_scenarios(self, names: Sequence[str]) -> None:
        """Run these scenarios in turn. While something else goes on, they wait (`RunDeferred`) and begin afterwards;
        those of a later call join them."""

    def stop(self) -> None:
        """Stop the present activity (a series, a drill, seeding, verifying), wait for its requests in flight, and drop
        the scenarios that wait. If they wait for the data, only they are dropped."""

    def choose_tier(self, tier: str) -> None:
        """Clean the present tier's data and seed the other's."""

    def override(
        self,
        users: int | None,
        duration_s: float | None,
        payload_bytes: int | None = None,
        rate: float | None = None,
    ) -> None:
        """Set users, seconds, payload and rate of the next runs; None restores the scenario's own (rate: closed
        loop)."""

    def change_rate(self, factor: float) -> None:
        """Multiply the rate of the present open loop; `RateChanged` has the new one."""

    def vary(
        self,
        user_steps: tuple[int, ...],
        payload_steps: tuple[int, ...],
        warmup_s: float,
        repeat: int,
        rate_steps: tuple[int, ...] = (),
    ) -> None:
        """Vary the next runs: each scenario at several numbers of users, payloads or rates (empty: not varied), with
        ``warmup_s`` seconds of warm-up before each run and ``repeat`` runs of each."""

    def sweep(self, sizes: tuple[int, ...]) -> None:
        """Measure reads and writes at several numbers of entries, in ascending order."""

    def set_routing(self, routing: str | None, keepalive_s: float) -> None:
        """Set ``--routing`` and ``--keepalive`` for the next runs."""

    def find_capacity(
        self, scenario: str, thresholds: Sequence[str], step_s: float, max_rate: float | None = None
    ) -> None:
        """Search for the highest rate of a scenario that meets the thresholds, in trials of ``step_s`` seconds.

        ``max_rate``: the highest rate to try, per second; None: that of ``--max-rate``.
        """

    def put_back(self) -> None:
        """Restore the seeded state by removing what runs have written."""

    def note_screen_lag(self, seconds: float) -> None:
        """Report the lag of the screen's own loop in the last second, in seconds; called about once a second, for the
        run's files."""

    def seed_after_all(self, volume: Volume) -> None:
        """Confirm the volume of `ConfirmationNeeded`, and begin again what needed it."""

    def remove_leftovers(self) -> None:
        """Remove the data of earlier runs that did not clean up."""

    def compare_data(self) -> None:
        """Compare hashes of the members' data; `ClusterHealth.data_comparison` has the result."""

    def retry(self) -> None:
        """Look for the cluster again (phase OFFLINE)."""

    def start_demo(self) -> None:
        """Start the demo cluster and use it, if there is no cluster (phase OFFLINE) or instead of the one being looked
        for."""

    def preview_fault(self, kind: FaultKind, node: str, peer: str = "") -> FaultPlan:
        """The effect of a fault. It blocks: finding the process behind a port takes tenths of a
        second, or more on a busy machine.

        Raises:
            confman_tui.faults.control.FaultRefusedError: the fault is not possible.
        """

    def preview_drill(self, kind: str, rounds: int) -> FaultPlan:
        """Return the plan of a drill with all its commands. Blocks and raises as `preview_fault` does."""

    def cause_fault(self, kind: FaultKind, node: str, peer: str = "") -> None:
        """Cause a fault, confirmed where `preview_fault` requires that; ``peer``: the other end of a partition."""

    def revive(self) -> None:
        """Resume, heal or restart every node that this program paused, isolated or killed, and demo nodes that ended by
        themselves."""

    def drill(self, kind: str, rounds: int) -> None:
        """Start a drill with these values of ``--fault`` and ``--rounds``."""

    def quit(self) -> None:
        """Stop everything, clean up, end the demo cluster; ``PhaseChanged(CLOSED)`` is the end."""

    def leave_behind(self) -> str:
        """What would be left behind if the program ended now, in a sentence; empty if nothing would."""

    def join(self, timeout_s: float) -> bool:
        """Wait until the session has ended; False if it has not within the time."""
