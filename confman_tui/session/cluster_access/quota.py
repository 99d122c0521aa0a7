"""How much of the cluster's storage quota is free, which limits seeding and writing runs."""

from collections.abc import Callable
from math import inf

from confman_tui.clients.client import ClusterClient
from confman_tui.session.events import Level
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.settings import Settings
from confman_tui.settings.repeat_needs import runs_fault_commands
from confman_tui.settings.volume import SeedVolume, UnconfirmedVolumeError
from confman_tui.workloads.data.space import UNCONFIRMED_SHARE, QuotaSpace, stored_bytes


class StorageQuota:
    """Asks the nodes for their free quota, warns if some don't tell it, and refuses what may not be written."""

    def __init__(
        self, client: ClusterClient, monitor: Monitor, notice: Callable[[str, Level], None], settings: Settings
    ) -> None:
        self._is_yes_for_faults = runs_fault_commands(settings)
        self.is_confirmed = settings.yes and not self._is_yes_for_faults
        """Whether the user has allowed the database to grow beyond `UNCONFIRMED_SHARE` of the quota."""
        self.has_stopped_a_run = False
        self._client = client
        self._monitor = monitor
        self._notice = notice
        self._last_known = QuotaSpace()
        self._members_with_unknown_quota: list[str] = []

    def confirm(self) -> None:
        self.is_confirmed = True

    async def fetch(self) -> QuotaSpace:
        """Ask the responding nodes for the free quota. If they report nothing, return the `estimate` instead."""
        found = await QuotaSpace.query(self._client, self._monitor.view.responding)
        # `quota_assumed` means that the nodes told their database's size, but none told its quota. etcd's default is
        # then assumed, or no limit at all if a database is already larger than that. The warning is not repeated.
        if found.quota_assumed and not self._last_known.quota_assumed:
            outcome = "it is not checked" if found.free_bytes is None else "etcd's default of 2 GB is assumed"
            self._notice(f"the nodes don't tell their quota: {outcome}", Level.WARNING)
        elif not found.quota_assumed and self._client.system.metrics.space is not None:
            self._warn_of_unknown_quota(found)
        is_nothing_reported = found == QuotaSpace()  # there is no quota, or no node responded with its size
        if is_nothing_reported:
            return self.estimate
        self._last_known = found
        return found

    def _warn_of_unknown_quota(self, quota: QuotaSpace) -> None:
        """Warn of members with an unknown quota, because a single full member stops the whole cluster's writes."""
        unread = [
            member.name
            for member in self._monitor.view.membership.members
            if member.endpoint not in quota.reporting_endpoints
        ]
        if unread and unread != self._members_with_unknown_quota:
            text = f"the quota is not checked on {', '.join(unread)}: a smaller one there can stop all writes"
            membership = self._monitor.view.membership
            hint = f"; add every member to --nodes{membership.or_discover}" if membership.unlisted else ""
            self._notice(text + hint, Level.WARNING)
        self._members_with_unknown_quota = unread

    @property
    def estimate(self) -> QuotaSpace:
        """The free storage quota, estimated without a request from the last known quota and the polled DB sizes."""
        if self._last_known.limit_bytes is None:
            return self._last_known
        db_bytes = self._monitor.health.tracker.largest_db_bytes(self._monitor.view.responding)
        return self._last_known.with_db_size(db_bytes) if db_bytes else self._last_known

    def allowed_bytes(self, space: QuotaSpace) -> float:
        """Return how much one run or seeding may add; infinite without a limit."""
        return space.free_bytes if self.is_confirmed and space.free_bytes is not None else space.unconfirmed_bytes

    async def check_seeding(self, name: str, keys: int, value_bytes: int) -> None:
        """Raise UsageError unless this many keys may be written; ``name`` is the message's subject."""
        self.check(await self.fetch(), name, stored_bytes(keys, value_bytes))

    def check(self, space: QuotaSpace, name: str, size: int) -> None:
        """Raise UsageError if ``size`` more bytes don't fit, and UnconfirmedVolumeError if they need a confirmation."""
        space.check_bytes(name, size)
        if size > self.allowed_bytes(space):
            raise self._unconfirmed_error(space, name, size)

    def check_load(self, space: QuotaSpace, name: str, size: int, *, is_bounded: bool, can_ask: bool) -> None:
        """Like `check`, for runs. Unless they are ``is_bounded`` by a rate, think time or count, they may add more.

        The ``size`` is an upper estimate, and a `QuotaGuard` stops a run in time. So where nobody can be asked, a run
        that may need a confirmation begins anyway. That ends once a run was stopped: each further one would add its
        own small share.
        """
        space.check_bytes(name, size)
        if self.is_confirmed or space.free_bytes is None:
            return
        if self.has_stopped_a_run and not is_bounded:
            raise self._unconfirmed_error(space, name, inf)
        if size > space.unconfirmed_bytes and (can_ask or self.has_stopped_a_run):
            raise self._unconfirmed_error(space, name, size if is_bounded else inf)

    def _unconfirmed_error(self, space: QuotaSpace, name: str, size: float) -> UnconfirmedVolumeError:
        volume = SeedVolume(0, 0, quota_share=space.share_after(size))
        remedy = (
            "or compact and defragment it" if self._is_yes_for_faults else "compact and defragment it, or add --yes"
        )
        limit = f"no cleanup frees that, so the limit is {100 * UNCONFIRMED_SHARE:.0f} %"
        return UnconfirmedVolumeError(volume, f"{name} would write {volume}; {limit}: write less, {remedy}")
