"""Loads the configured system, rejects settings that its plug-in doesn't support, and runs the plug-in's setup."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import RETRYABLE
from confman_tui.core.clock import now
from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.plugin import PluginError, Steps
from confman_tui.settings import Settings
from confman_tui.settings.setting import CLEAN, MONITORING_COMMANDS
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import System
from confman_tui.systems.plugin_system import PluginSystem, failure_text
from confman_tui.systems.registry import reference

_SETUP_RETRY_INTERVAL_S = 0.25


def configured_system(name: str, settings: Settings) -> System:
    """Load a system with the user's options. Raises UsageError if that fails or a setting is unsupported."""
    system = SYSTEMS[reference(name, dict(settings.system_options))]
    if isinstance(system, PluginSystem):
        title = system.facts.title
        if settings.namespaces:
            raise UsageError(f"--namespace is not available for {title}: only keys that begin with bench- are read")
        if (settings.command == CLEAN or settings.no_cleanup) and not system.facts.lists_keys:
            needs = "--no-cleanup" if settings.no_cleanup else CLEAN
            raise UsageError(f"{needs} needs a plug-in with `keys`: without it, {title}'s leftovers can't be found")
    return system


async def run_setup(client: ClusterClient, nodes: Sequence[str], settings: Settings) -> dict[str, str]:
    """Run `Plugin.setup` and return the options that it detected. Commands that write retry for up to ``--wait``
    seconds until a node responds; other commands try each node once."""
    system, writing = client.system, settings.command not in MONITORING_COMMANDS
    if not isinstance(system, PluginSystem) or not system.plugin.supports("setup"):
        return {}

    def steps() -> Steps[Mapping[str, object] | PluginError | None]:
        try:
            return (yield from system.plugin.setup(writing))
        except PluginError as error:
            return error

    deadline = now() + settings.wait_s
    while True:
        for node in nodes:
            try:
                return await client.run_plugin_method(node, steps, _detected_options)
            except ClusterError as error:
                if writing and (not isinstance(error, RETRYABLE) or (node == nodes[-1] and now() > deadline)):
                    raise
        if not writing:
            return {}
        await asyncio.sleep(_SETUP_RETRY_INTERVAL_S)


def _detected_options(detected: Mapping[str, object] | PluginError | None) -> dict[str, str]:
    if isinstance(detected, PluginError):
        raise UsageError(failure_text(detected))
    return {key: str(value) for key, value in (detected or {}).items()}
