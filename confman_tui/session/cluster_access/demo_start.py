"""Starts a demo or launched cluster, and waits until it is ready to be connected to."""

from __future__ import annotations

import asyncio
import math

from confman_tui.core.errors import UsageError
from confman_tui.faults.control import DemoControl
from confman_tui.session.cluster_access.connection import MakeDemo
from confman_tui.settings import Settings

DEMO_READY_TIMEOUT_S = 6.0
"""How long to wait for the demo cluster before polling anyway."""
DEMO_STOP_CHECK_INTERVAL_S = 0.3


async def start_demo(make_demo: MakeDemo, settings: Settings, stop: asyncio.Event) -> DemoControl:
    """Start the demo cluster; wait until it is ready or stopped. Raises UsageError for an unusable port or folder."""
    try:
        return await _start_demo(make_demo, settings, stop)
    except UsageError:
        if settings.demo_ports:
            raise
        # Another program may have taken a port just after it was seen free. Choosing anew avoids it.
        return await _start_demo(make_demo, settings, stop)


async def _start_demo(make_demo: MakeDemo, settings: Settings, stop: asyncio.Event) -> DemoControl:
    demo = await asyncio.to_thread(make_demo, settings)
    try:
        await asyncio.to_thread(demo.start)
        # Polls begin once its nodes respond, since refused connections during their start are expected.
        # A launch has a time limit of its own, after which `wait_ready` raises.
        ends = asyncio.get_running_loop().time() + (math.inf if settings.launch_spec else DEMO_READY_TIMEOUT_S)
        while not stop.is_set() and (left := ends - asyncio.get_running_loop().time()) > 0:
            if await asyncio.to_thread(demo.wait_ready, min(left, DEMO_STOP_CHECK_INTERVAL_S)):
                break
    except BaseException:
        demo.stop()
        raise
    return demo
