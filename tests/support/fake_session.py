"""A session that records what it is asked and emits what a test gives it."""

from collections.abc import Callable, Sequence

from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.injector import FaultPlan
from confman_tui.session.commands import ActivityRequest
from confman_tui.session.events import Event, Level, NoticeGiven, Phase, PhaseChanged, Sink
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.options.run_parameters import NextRuns
from confman_tui.settings.volume import SeedVolume


class FakeSession:
    """The `confman_tui.session.commands.SessionCommands` of the screen's tests."""

    def __init__(self) -> None:
        self.calls: list[tuple[object, ...]] = []
        self.sink: Sink | None = None
        self.needs_confirmation = False
        self.warning = ""
        self.refusal = ""
        self.undos: list[FaultPlan] = []
        self.behind = ""
        self.notice_at_end = ""
        """What it says while it ends."""
        self.has_open_checks = False
        self.finishes_checks = False
        self.closes_at_once = True
        self.now = 0.0
        self.screen_lag_s: float | None = None

    def emit(self, *events: Event) -> None:
        """Emit events."""
        assert self.sink is not None
        for event in events:
            self.sink(event)

    def start(self, sink: Sink) -> None:
        self.sink = sink
        self.calls.append(("start",))

    def run_scenarios(self, names: Sequence[str]) -> None:
        self.calls.append(("run_scenarios", tuple(names)))

    def stop(self) -> None:
        self.calls.append(("stop",))

    def choose_tier(self, tier: str) -> None:
        self.calls.append(("choose_tier", tier))

    def configure(self, chosen: NextRuns) -> None:
        self.calls.append(("configure", NextRuns(**chosen.edited_values())))

    def change_users(self, factor: float) -> None:
        self.calls.append(("change_users", factor))

    def change_rate(self, factor: float) -> None:
        self.calls.append(("change_rate", factor))

    def begin(self, request: ActivityRequest) -> None:
        self.calls.append(("begin", request))

    def reset_data(self) -> None:
        self.calls.append(("put_back",))

    def report_tui_lag(self, seconds: float) -> None:
        self.screen_lag_s = seconds

    def confirm_seeding(self, volume: SeedVolume) -> None:
        self.calls.append(("confirm_seeding", volume))

    def remove_leftovers(self) -> None:
        self.calls.append(("remove_leftovers",))

    def compare_data(self) -> None:
        self.calls.append(("compare_data",))

    def retry(self) -> None:
        self.calls.append(("retry",))

    def start_local_cluster(self) -> None:
        self.calls.append(("start_local_cluster",))

    def preview_fault(self, kind: FaultKind, node: str, *peer: str) -> FaultPlan:
        if self.refusal:
            raise FaultRefusedError(self.refusal)
        process = "pid 4711: confman [red]--port 6100"
        commands = (f"{kind} it ({process})", "undo it")
        return FaultPlan(node, kind, self.needs_confirmation, self.warning, commands=commands)

    def preview(self, question: Callable[..., FaultPlan]) -> FaultPlan:
        return self.preview_fault(FaultKind.KILL, "")

    def cause_fault(self, kind: FaultKind, node: str, *peer: str) -> None:
        self.calls.append(("cause_fault", kind, node, *peer))

    def preview_revive(self) -> Sequence[FaultPlan]:
        return self.undos

    def revive(self, *, if_any: bool = False, confirmed: Sequence[str] = ()) -> None:
        self.calls.append(("revive", *confirmed))

    def skip_warming(self) -> None:
        self.calls.append(("skip_warming",))

    def skip_checks(self) -> None:
        self.calls.append(("skip_checks",))

    def is_finishing_checks(self) -> bool:
        return self.has_open_checks and self.finishes_checks

    def is_awaiting_election(self) -> bool:
        return False

    def quit(self, *, finish_checks: bool = False) -> None:
        self.finishes_checks = finish_checks
        self.calls.append(("quit",))
        if self.notice_at_end:
            self.emit(NoticeGiven(Level.ERROR, self.notice_at_end, self.now))
        if self.closes_at_once and self.sink is not None:
            self.emit(PhaseChanged(Phase.CLOSED, self.now))

    def leftover_data_text(self) -> str:
        return self.behind

    def join(self, timeout_s: float) -> bool:
        return True
