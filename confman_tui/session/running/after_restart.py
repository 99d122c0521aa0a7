"""What an idle dashboard does after a restart of its cluster. Any other activity checks the keys by itself."""

import asyncio

from confman_tui.session.running.activities import Activity, ActivityRunner
from confman_tui.session.running.seeding import seed
from confman_tui.session.session import Session

_BUSY_CHECK_INTERVAL_S = 0.5


async def follow_restarts(session: Session, activities: ActivityRunner) -> None:
    """Check the keys after each restart, as soon as no other activity is in progress. Runs until it is cancelled."""
    while True:
        await session.restart_settled.wait()
        session.restart_settled.clear()
        while activities.busy and session.is_restart_unchecked:  # noqa: ASYNC110 (one activity may follow another)
            await asyncio.sleep(_BUSY_CHECK_INTERVAL_S)
        if session.is_restart_unchecked and not session.stops.exiting.is_set():
            activities.begin(Activity("the check after the restart", _check_and_seed, prepares_data=True))


async def _check_and_seed(session: Session) -> None:
    """Read our keys back, and seed an emptied cluster again. After a loss, the data stays as it is for the user."""
    session.stops.begin_activity()
    was_seeded = session.cluster.dataset.seeded
    if await session.check_after_restart() and was_seeded and not session.stopping():
        if session.restart_check is not None and session.restart_check.is_same_cluster:
            await seed(session)
        else:
            session.notice("its members are new too, so it is not seeded until you start a scenario")
    session.report_idle()
