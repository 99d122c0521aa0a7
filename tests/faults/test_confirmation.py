import pytest

from confman_tui.core.errors import UsageError
from confman_tui.faults.control import FaultRefusedError
from confman_tui.features.drill.preview import preview_drill
from confman_tui.session.running.fault_plan import check_faults
from confman_tui.settings import resolve
from confman_tui.settings.faults.injection import FAULT_CMD_KINDS, FaultInjectionMethods
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.simulation.host import SimulatedHost
from tests.support.simulation.model import NODES


async def injector_with(means):
    host = SimulatedHost(means=means)
    await host.sleep(1.0)
    return host.tracker.injector


async def test_later_rounds_show_the_command_for_any_leader():
    injector = await injector_with(FaultInjectionMethods(commands=dict.fromkeys(FAULT_CMD_KINDS, "do {fault} {port}")))
    assert preview_drill(injector, "pause", 3).commands == (
        f"pause-it {NODES[0]}",
        f"resume-it {NODES[0]}",
        "# then 2 more times, for the leader at that time:",
        "do pause '{port}'",
        "do resume '{port}'",
    )


async def test_the_command_for_later_rounds_hides_its_secrets():
    commands = dict.fromkeys(FAULT_CMD_KINDS, "do --password hunter2 {fault} {port}")
    preview = preview_drill(await injector_with(FaultInjectionMethods(commands=commands)), "pause", 3)
    assert "--password" in preview.commands[-1]
    assert "hunter2" not in str(preview)


@pytest.mark.parametrize("fault", ["kill", "stop", "rolling-restart"])
async def test_a_drill_does_not_end_a_node_by_a_command_if_none_starts_it(fault):
    commands = dict.fromkeys((FaultKind.KILL, FaultKind.STOP), "do {fault} {port}")
    with pytest.raises(FaultRefusedError, match="give --restart-cmd"):
        preview_drill(await injector_with(FaultInjectionMethods(signals=True, commands=commands)), fault, 1)


def test_a_schedule_lists_the_start_after_a_signal_beside_the_users_commands():
    flags = {"nodes": ",".join(NODES), "isolate-cmd": "cut {port}", "heal-cmd": "heal {port}", "allow-faults": True}
    with pytest.raises(UsageError, match="restart that node as it ran  # @3s"):
        check_faults(resolve("bench", {**flags, "faults": "kill leader @1s for 2s"}, {}).settings)


async def test_a_drill_that_would_cost_the_quorum_says_that_it_waits_and_a_single_fault_that_writes_stop():
    host = SimulatedHost()
    host.down[NODES[2]] = FaultKind.KILL
    await host.sleep(1.0)
    injector = host.tracker.injector
    assert preview_drill(injector, "kill", 1).warning.startswith("The first round has to wait: only 1 of 3 voters")
    assert injector.preview(FaultKind.KILL, NODES[0]).warning.startswith("No write will succeed")


def test_without_a_leader_there_is_nothing_to_confirm():
    with pytest.raises(FaultRefusedError, match="no node leads"):
        preview_drill(SimulatedHost().tracker.injector, "kill", 1)


def test_the_tui_does_not_start_with_an_unconfirmed_schedule():
    flags = {"nodes": ",".join(NODES), "fault-cmd": "do {fault} {port}"}
    flags["faults"] = "kill leader @1s for 2s; pause follower @3s; revive all @4s"
    with pytest.raises(UsageError) as refusal:
        check_faults(resolve("bench", flags, {}).settings)
    assert str(refusal.value).splitlines()[1:-1] == [
        "  do kill '{port}'  # @1s, leader",
        "  do restart '{port}'  # @3s, leader",
        "  do pause '{port}'  # @3s, follower",
        "  do resume '{port}'  # @4s, follower",
    ]
    check_faults(resolve("bench", {**flags, "yes": True}, {}).settings)
