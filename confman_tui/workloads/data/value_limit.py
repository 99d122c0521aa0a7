"""Lets the server decide whether a value is too large, where its operator can change the limit."""

from __future__ import annotations

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import UnreachableError
from confman_tui.clients.poll_kind import PollKind
from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.settings.tiers import PROBE_NAMESPACE
from confman_tui.settings.values import format_size
from confman_tui.systems.cas import LimitsValues
from confman_tui.systems.interface import Meaning, Outcome

_ALWAYS_FITS_BYTES = 2048
_TRIAL_KEY = "size-trial".ljust(40, "-")
"""The key in the request that tests a value's size. It is padded to be at least as long as any key of a run."""


async def check_value_size(client: ClusterClient, node: str | None, size: int, *, cas: bool = False) -> None:
    """Raise UsageError if the node rejects values of this size, in a put or a compare-and-swap. No key is written."""
    system = client.system
    if node is None or size <= _ALWAYS_FITS_BYTES or not isinstance(system, LimitsValues):
        return
    try:
        outcome = (
            await client.invoke(node, system.size_trial(PROBE_NAMESPACE, _TRIAL_KEY, "x" * size, cas=cas))
        ).outcome
    except ClusterError as error:
        default = system.facts.largest_value
        if size <= default or not (isinstance(error, UnreachableError) and error.kind is PollKind.RESET):
            return  # the run will show that failure
        # Consul does not read a body that is far too large.
        outcome = Outcome(
            Meaning.REJECTED, True, f"connection reset; by default, over {format_size(default)} is too large"
        )
    if outcome.meaning is Meaning.REJECTED:
        what = f"a {'compare-and-swap' if cas else 'value'} of {format_size(size)}"
        raise UsageError(f"{node} refuses {what}: {system.facts.explain(outcome) or outcome.text}")
