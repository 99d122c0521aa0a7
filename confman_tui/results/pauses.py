"""What disturbs a sample of ``ab`` or a trial of ``hunt``: this program stood still, or the clock jumped."""

from enum import StrEnum

from confman_tui.core.errors import Bottleneck


class Disturbance(StrEnum):
    SUSPENDED = "suspended"
    CLOCK_JUMPED = "clock jumped"
    """This includes the machine's sleep."""


def pause_text(cause: Disturbance, seconds: float, stalled_by: Bottleneck) -> str:
    if cause is Disturbance.CLOCK_JUMPED:
        return f"the clock jumped by {seconds:,.1f} s"
    if stalled_by in (Bottleneck.NOT_RECORDED, Bottleneck.UNKNOWN):
        return f"the program was {'stalled' if stalled_by else 'suspended'} for {seconds:,.1f} s"
    return f"{stalled_by.label} (the program got no CPU for {seconds:,.1f} s)"
