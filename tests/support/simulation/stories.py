"""The timed events of simulated sessions, for tests that play them on a screen."""

import asyncio
import random

import pytest

from confman_tui.session.opening import open_cluster
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.loop import SimulatedLoop, simulated_now
from tests.support.simulation.session import settings_of, simulated_session


def simulated_story(folder, line, activity):
    """Return (time, event) of an interactive session that awaits ``activity(session)``, and saves in ``folder``."""
    story = []

    async def run():
        async with SimulatedCluster(outage_s=0.8) as cluster:
            settings = settings_of(f"{line} --output-dir {folder}", cluster)
            session = simulated_session(
                settings, lambda event: story.append((simulated_now(), event)), cluster, interactive=True
            )
            try:
                await open_cluster(session)
                await activity(session)
                return list(story)
            finally:
                await session.close()

    return run_simulated(folder, run())


def run_simulated(folder, main):
    """Run the coroutine in a simulation of its own, as a fixture must whose result several tests share."""
    random.seed(0)
    with pytest.MonkeyPatch.context() as patch, asyncio.Runner(loop_factory=SimulatedLoop) as runner:
        # All simulated clusters have the same addresses, and so the same lock files.
        for kind in ("CONFIG_HOME", "STATE_HOME", "CACHE_HOME", "RUNTIME_DIR"):
            patch.setenv(f"XDG_{kind}", str(folder / kind.lower()))
        return runner.run(main)


def split_after(story, kind, count):
    """Return the story up to its ``count``-th event of this class, and the rest."""
    end = [index for index, (_, event) in enumerate(story, 1) if isinstance(event, kind)][count - 1]
    return story[:end], story[end:]
