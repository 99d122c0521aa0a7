"""`PreparedRun`: the engine's side of a source of load that brings its own users, in processes of its own."""

from collections.abc import Callable
from typing import Protocol

from confman_tui.history.operation import OperationSink
from confman_tui.load.targets import TargetBoard, Targets
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.plan import RunPlan
from confman_tui.measurement.sample import EngineHealth, SecondSample


class PreparedRun[Description](Protocol):
    """`Engine.prepare_run` calls `prepare`, and `Engine.run` later `attach` and `execute`. All methods are called on
    the engine's thread, and wait only by yielding to gevent. Other threads read `began` and `health`."""

    began: float | None
    """When the users started, in seconds since the epoch; None before."""

    @property
    def health(self) -> EngineHealth: ...

    def prepare(self) -> Description:
        """Start the processes, wait until they are ready, and return what the session must know of them."""

    def abort(self) -> None:
        """Make a pending `prepare` fail at once."""

    def attach(self, plan: RunPlan, on_sample: Callable[[SecondSample], None], history: OperationSink | None) -> None:
        """Set the plan and the callbacks that `execute` will use."""

    def execute(self) -> RunOutcome:
        """Run the users to the end, and then end the processes."""

    def stop(self, within_s: float | None = None) -> None: ...

    def set_rate(self, rate: float) -> None: ...

    def set_users(self, users: int) -> None: ...

    def set_targets(self, targets: Targets) -> None: ...

    def close(self) -> None:
        """End the processes, whether or not the run has begun. May be called more than once."""


type NewPreparedRun[Description] = Callable[[TargetBoard, Callable[[str], None]], PreparedRun[Description]]
"""Creates a run from the engine's targets, and a function that tells the user of trouble."""
