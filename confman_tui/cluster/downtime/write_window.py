"""The data classes of write downtime."""

from dataclasses import dataclass
from enum import StrEnum

from confman_tui.cluster.unobserved import Blindness
from confman_tui.core.silence import MIN_DOWNTIME_S


class DowntimeKind(StrEnum):
    NO_LEADER = "no_leader"
    REFUSED = "refused"
    """There was a leader, and writes were answered with errors."""
    SLOW = "slow"
    """There was a leader, and writes were acknowledged late or timed out. They may have been applied all the same."""
    UNREACHABLE = "unreachable"
    """No member responded, so it is not known whether the cluster served others."""
    LEADER_UNREACHABLE = "leader_unreachable"
    """The leader did not respond, while the other members went on following it."""


_LEADERLESS_TEXTS = {
    DowntimeKind.NO_LEADER: "no leader",
    DowntimeKind.UNREACHABLE: Blindness.UNREACHABLE.text,
    DowntimeKind.LEADER_UNREACHABLE: "the leader did not respond",
}
_ERROR_RESPONSE_TEXTS = {
    DowntimeKind.UNREACHABLE: "the cluster responded only with errors",
    DowntimeKind.LEADER_UNREACHABLE: "the leader responded with errors",
}

_TIMEOUT_FACTOR_TO_TRY = 5


@dataclass(frozen=True, slots=True)
class DowntimeReason:
    """Why no write was acknowledged during a downtime."""

    kind: DowntimeKind
    after_election: bool = False
    """Whether there was no leader at first, so that ``kind`` describes only the rest of the downtime."""
    timeout_s: float | None = None
    """The request timeout, if writes were slower than that."""
    continues: bool = False
    """Whether only a few slow acknowledgements separate this downtime from the one before: both are one event."""
    had_errors: bool = False
    """Of the two unreachable kinds: whether the polls mostly got error responses, instead of none."""

    @property
    def had_leader(self) -> bool:
        """Whether a leader was seen while the writes failed."""
        return self.kind not in _LEADERLESS_TEXTS

    @property
    def text(self) -> str:
        if self.had_errors and self.kind in _ERROR_RESPONSE_TEXTS:
            return _ERROR_RESPONSE_TEXTS[self.kind]
        if not self.had_leader:
            return _LEADERLESS_TEXTS[self.kind]
        slow = f"slower than the timeout of {self.timeout_s:g} s" if self.timeout_s else "slow"
        what = f"writes were {slow if self.kind is DowntimeKind.SLOW else 'refused'}"
        return f"no leader at first, then {what}" if self.after_election else what

    @property
    def advice(self) -> str:
        return f"try --request-timeout {_TIMEOUT_FACTOR_TO_TRY * self.timeout_s:g}s" if self.timeout_s else ""


@dataclass(frozen=True, slots=True)
class DowntimePart:
    """A stretch of write downtime with one cause."""

    kind: DowntimeKind | None
    """None if it is not known."""
    seconds: float
    timeout_s: float | None = None
    """The request timeout, if writes were slower than that."""
    had_errors: bool = False
    """See `DowntimeReason.had_errors`."""

    @property
    def reason(self) -> DowntimeReason | None:
        if self.kind is None:
            return None
        return DowntimeReason(self.kind, timeout_s=self.timeout_s, had_errors=self.had_errors)

    @property
    def had_leader(self) -> bool:
        return self.reason is not None and self.reason.had_leader

    @property
    def text(self) -> str:
        """What was observed in it, if anything. Why that happened is for the diagnosis to say."""
        return "" if self.reason is None else self.reason.text


@dataclass(frozen=True, slots=True)
class WriteWindow:
    """A period in which no write was acknowledged."""

    start: float
    """The last acknowledgement before the window."""
    end: float | None
    """The first acknowledgement after the window; None while it lasts."""
    uncertainty_s: float
    """The margin of error (±) of `seconds`."""
    intended: int = 0
    """The number of writes started within the window."""
    longest_wait_s: float = 0.0
    """The longest wait of a write that finally succeeded."""
    likely_s: float | None = None
    """The best estimate of the downtime, without idle time between write attempts: the midpoint of its bounds."""
    from_poll: bool = False
    """Whether ``start`` is the last poll that showed a working leader, because no write was attempted earlier."""
    stood_still_s: float = 0.0
    """A lower bound on how long this program itself was suspended or starved of CPU in this period."""
    reason: DowntimeReason | None = None
    """None if it is not known."""
    start_bounds: tuple[float, float] | None = None
    end_bounds: tuple[float, float] | None = None
    """The (earliest, latest) time at which writes became impossible, and possible again. Without an ``end``, the second
    is when the attempts ceased, if they have. None if not recorded."""
    parts: tuple[DowntimePart, ...] = ()
    """Its causes in their order, while ``reason`` describes only how it ended. Empty if they are not known."""
    unobserved_s: float = 0.0
    """This program's own stall, which is left out of `seconds` and ``end_bounds``. These are then lower bounds."""

    def began_under_load(self, stopped_at: float) -> bool:
        """Return False if this is only the wait for the last responses of a load that stopped at this time: it began
        later, or just before and without any further attempt to write."""
        is_last_request = self.intended <= 1 and stopped_at - self.start < MIN_DOWNTIME_S
        return self.start < stopped_at and not is_last_request

    @property
    def likely_start(self) -> float:
        if self.end is None or self.seconds is None:
            return self.start
        return self.end - self.seconds if self.start_bounds is None else sum(self.start_bounds) / 2

    @property
    def seconds(self) -> float | None:
        """The write downtime, ± ``uncertainty_s``: `likely_s` if known, else end minus start; None while it lasts."""
        if self.end is None:
            return None
        return self.end - self.start if self.likely_s is None else self.likely_s
