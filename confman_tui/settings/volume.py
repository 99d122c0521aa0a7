"""Limits how much data seeding puts into each node, and how much of a run's writes stays there for good."""

from dataclasses import dataclass, replace

from confman_tui.core.errors import UsageError
from confman_tui.core.sizes import format_size
from confman_tui.core.tiers import TIERS
from confman_tui.settings.options import Settings

MAX_UNCONFIRMED_BYTES = 2 * 1024**3
"""The max bytes that seeding may write per node without confirmation: four times the largest built-in data set."""


@dataclass(frozen=True, slots=True)
class SeedVolume:
    """How many keys (``entries``) seeding writes to each node, and the size of their values."""

    entries: int
    value_bytes: int
    permanent_bytes: int = 0
    """What the runs may write besides that no cleanup removes."""
    quota_share: float = 0.0
    """If not 0, the question is not about the fields above: the database may grow to this share of its quota."""

    @property
    def total_bytes(self) -> int:
        return self.entries * self.value_bytes + self.permanent_bytes

    def __str__(self) -> str:
        if self.quota_share:
            return f"until the database is at up to {100 * self.quota_share:.0f} % of its quota"
        seeded = f"{self.entries:,} keys of {format_size(self.value_bytes)}"
        if self.permanent_bytes:
            seeded += f" and up to {format_size(self.permanent_bytes)} that can never be deleted"
        return f"{seeded}, {format_size(self.total_bytes)} on each node"


class UnconfirmedVolumeError(UsageError):
    """More would be written than is allowed without a confirmation, which the dashboard can ask for."""

    def __init__(self, volume: SeedVolume, message: str) -> None:
        super().__init__(message)
        self.volume = volume


def peak_volume(settings: Settings) -> SeedVolume:
    """Return the most data seeded at any one time, also in runs that step through payload sizes or key counts."""
    tier = TIERS[settings.tier]
    usual = tier.value_bytes or settings.payload_bytes
    if settings.traits.steps_key_count:
        return SeedVolume(max(tier.key_count, settings.entries[-1]), usual)
    reads = any(settings.scenario(name).write_share < 1 for name in settings.scenario_names)
    return SeedVolume(
        tier.key_count, max(usual, *settings.payload_steps) if settings.payload_steps and reads else usual
    )


def check(settings: Settings, confirmed_bytes: int = 0, permanent_bytes: int = 0) -> None:
    """Raise UnconfirmedVolumeError if the seeded data and ``permanent_bytes`` are more than both
    `MAX_UNCONFIRMED_BYTES` and ``confirmed_bytes``, unless ``--yes`` or ``--read-only`` is set."""
    volume = replace(peak_volume(settings), permanent_bytes=permanent_bytes)
    if volume.total_bytes > max(MAX_UNCONFIRMED_BYTES, confirmed_bytes) and not (settings.yes or settings.read_only):
        what, instead = "seeding", "--tier, --payload or --entries"
        if volume.permanent_bytes:
            what, instead = "this", "--payload or --duration, or --payload-kind same"
        raise UnconfirmedVolumeError(
            volume,
            f"{what} would write {volume}, and more than {format_size(MAX_UNCONFIRMED_BYTES)} needs --yes; "
            f"or choose a smaller {instead}",
        )
