"""A stop for good, as the first signal and ``q`` bring it, ends every wait for a node that never answers.

Without the stop nothing would end, since the cluster keeps silent (or drips) for ever, and each limit of the program's
own is an hour of simulated time.
"""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import replace

import pytest

from confman_tui.core.errors import EXIT_DATA_LEFT_BEHIND
from confman_tui.features.sweep.run import run_sweep
from confman_tui.session.events import NoticeGiven, Phase, PhaseChanged
from confman_tui.session.opening import open_cluster
from confman_tui.session.running import changes
from confman_tui.session.running.seeding import seed_if_needed
from confman_tui.session.running.series import run_scenarios_in_turn
from confman_tui.session.session import Session
from confman_tui.session.shutdown_deadline import STALL_TIMEOUT_S
from tests.support.session_events import RecordedEvents
from tests.support.simulation.session import settings_of, simulated_session
from tests.support.stalling_cluster import Stalling, Stalls, all_but_health, entries, everything, listing, removal
from tests.support.waiting import until

pytestmark = pytest.mark.usefixtures("simulation", "few_keys", "slow_polls")

HOUR_S = 3600.0
SOON_S = STALL_TIMEOUT_S + 5.0
"""How long a session may take to end after an interrupt."""

Work = Callable[[Session], Awaitable[object]]


@pytest.fixture
async def cluster(simulation):
    async with Stalling() as cluster:
        yield cluster


def session_on(cluster):
    recorded = RecordedEvents()
    settings = replace(settings_of("", cluster), wait_s=HOUR_S, request_timeout_s=HOUR_S, duration_s=HOUR_S)
    return simulated_session(settings, recorded, cluster), recorded


async def interrupted_in(session, work, has_arrived):
    """Begin the work, interrupt the session once the work has arrived where it hangs, and see both end."""
    task = asyncio.ensure_future(work)
    await until(lambda: has_arrived() or task.done(), "the phase")
    assert not task.done(), task.exception()
    session.interrupt()
    async with asyncio.timeout(SOON_S):
        await task
        await session.close()


async def open_and_seed(session):
    await open_cluster(session)
    if session.is_open:
        await seed_if_needed(session)


def in_phase(recorded, phase):
    return any(one.phase is phase for one in recorded.of(PhaseChanged))


OPENING: dict[str, Stalls] = {
    "connecting": everything,
    "the key": lambda method, path: path == "/api/v1/namespaces",
    "the claim": lambda method, path: "-owner" in path and method == "PUT",
    "leftovers": lambda method, path: path.endswith("bench-probe/config"),
    "seeding": lambda method, path: method == "PUT" and "/config/key-" in path,
    "all but health": all_but_health,
}


@pytest.mark.parametrize("drips", [False, True])
@pytest.mark.parametrize("phase", OPENING)
async def test_while_it_opens(phase, drips, cluster):
    session, _ = session_on(cluster)
    cluster.stall(OPENING[phase], drips=drips)
    await interrupted_in(session, open_and_seed(session), lambda: cluster.stalled)
    assert not session.result.scenarios


RUNNING: dict[str, tuple[Stalls, Work]] = {
    "counting": (listing, lambda session: run_scenarios_in_turn(session, ["write-1u"])),
    "requests in flight": (entries, lambda session: run_scenarios_in_turn(session, ["write-1u"])),
    "putting back": (listing, changes.reset_data),
    "removing": (removal, lambda session: changes.choose_tier(session, "large")),
    "claiming another tier": (all_but_health, lambda session: changes.choose_tier(session, "large")),
    "a sweep": (listing, run_sweep),
}


@pytest.mark.heavy
@pytest.mark.parametrize("phase", RUNNING)
async def test_while_something_runs(phase, cluster):
    stalls, work = RUNNING[phase]
    session, recorded = session_on(cluster)
    await open_and_seed(session)
    await session.cluster.monitor.observer.stop_probe()
    cluster.stall(stalls, drips=True)
    await interrupted_in(session, work(session), lambda: cluster.stalled)
    if phase == "requests in flight":
        assert session.result.scenarios, "the results so far"
    if phase in ("removing", "claiming another tier", "requests in flight"):
        assert EXIT_DATA_LEFT_BEHIND in [notice.calls_for for notice in recorded.of(NoticeGiven)]


@pytest.mark.heavy
async def test_while_it_verifies(cluster):
    session, _ = session_on(cluster)
    session.settings = replace(session.settings, duration_s=0.3)
    await open_and_seed(session)

    def reads_back(method, path):
        return method == "GET" and "/bench-small-" in path and session.run is not None

    cluster.stall(reads_back, drips=True)
    await interrupted_in(session, run_scenarios_in_turn(session, ["write-1u"]), lambda: cluster.stalled)
    (result,) = session.result.scenarios
    assert result.verification is not None
    assert result.verification.inconclusive or result.verification.unread


@pytest.mark.heavy
async def test_while_no_node_leads(cluster):
    session, recorded = session_on(cluster)
    await open_and_seed(session)
    cluster.leader = None
    cluster.not_ready = {0, 1, 2}
    await until(lambda: session.cluster.monitor.view.leader is None)
    await interrupted_in(
        session, run_scenarios_in_turn(session, ["write-1u"]), lambda: in_phase(recorded, Phase.WAITING)
    )


@pytest.mark.heavy
async def test_while_it_cleans(cluster):
    """The first signal in the cleaning at the program's end, which nobody asked to hurry before."""
    session, _ = session_on(cluster)
    await open_and_seed(session)
    cluster.stall(removal)
    task = asyncio.ensure_future(session.close(within_s=HOUR_S))
    await until(lambda: cluster.stalled)
    session.interrupt()
    async with asyncio.timeout(SOON_S):
        await task
    assert session.result.verdict.exit_code == EXIT_DATA_LEFT_BEHIND


@pytest.mark.heavy
async def test_cleanup_that_makes_progress_is_not_cancelled(cluster):
    session, _ = session_on(cluster)
    await open_and_seed(session)
    assert cluster.namespaces
    session.interrupt()
    await session.close()
    assert session.result.verdict.exit_code == 0
    assert not cluster.namespaces
