"""Connects the demo's etcd members, directly or through the relay (a proxy process), and tracks their link faults. Peer
URLs are relative paths of Unix sockets, ``unix://node-2:0``, and each member runs in its own folder. There, the other
members' names are symbolic links to their sockets or to the relay's. So stored data depends neither on free ports nor
on whether there is a relay."""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Iterable, Sequence
from pathlib import Path

from confman_tui.core.child_process.pipes import receive
from confman_tui.core.child_process.start import ChildProcess, start
from confman_tui.faults.control import FaultRefusedError
from confman_tui.launch.relay import LinkStates, socket_name

_RELAY_FOLDER = "relay"
_RELAY_TIMEOUT_S = 20.0


class EtcdLinks:
    """The Raft links of a running etcd cluster. Healing a member ends the faults that were injected on it."""

    def __init__(self, folder: Path, members: Sequence[str], rtt_s: float) -> None:
        self._folder = folder
        self._members = members
        self._base_delay_s = rtt_s / 2
        self._extra_delay_s: dict[str, float] = {}
        self._cut_pairs: set[tuple[str, str]] = set()
        self.relay: ChildProcess | None = None
        """The process that delays or blocks the members' traffic; None if they connect directly."""

    def start_relay(self) -> None:
        """Start the relay and wait until it listens; raises OSError or FaultRefusedError."""
        sockets = self._folder / _RELAY_FOLDER
        shutil.rmtree(sockets, ignore_errors=True)
        sockets.mkdir(mode=0o700)
        self.relay = start("confman_tui.launch.relay", str(sockets), own_session=True)
        self._update_relay()

    def create_peer_symlinks(self, member: str) -> None:
        """Create the symbolic links through which a member reaches its peers' sockets."""
        for peer in self._members:
            link = self._folder / member / f"{peer}:0"
            link.unlink(missing_ok=True)
            if peer != member:
                relayed = f"../{_RELAY_FOLDER}/{socket_name(member, peer)}"
                link.symlink_to(relayed if self.relay is not None else f"../{peer}/{peer}:0")

    def cut(self, member: str, peers: Iterable[str]) -> None:
        """Block the traffic between the member and each of ``peers``, in both directions."""
        self._cut_pairs.update((member, peer) for peer in peers)
        self._update_relay()

    def slow(self, member: str, seconds: float) -> None:
        """Delay everything that the member sends to its peers by an extra ``seconds``."""
        self._extra_delay_s[member] = seconds
        self._update_relay()

    def heal(self, member: str) -> None:
        self._extra_delay_s.pop(member, None)
        self._cut_pairs = {pair for pair in self._cut_pairs if pair[0] != member}
        if self.relay is not None:
            self._update_relay()

    def close(self) -> None:
        if self.relay is not None:
            self.relay.end(0.0)
        shutil.rmtree(self._folder / _RELAY_FOLDER, ignore_errors=True)
        for link in self._folder.glob("node-*/node-*:0"):
            with contextlib.suppress(OSError):
                link.unlink()

    def _update_relay(self) -> None:
        if self.relay is None or self.relay.stdout is None:
            raise FaultRefusedError("this demo cluster was started without the relay that link faults on etcd need")
        delays = {member: self._base_delay_s + self._extra_delay_s.get(member, 0.0) for member in self._members}
        try:
            self.relay.send(LinkStates(delays, frozenset(self._cut_pairs)))
            receive(self.relay.stdout.fileno(), bool, _RELAY_TIMEOUT_S)
        except (OSError, EOFError):
            raise FaultRefusedError(f"the demo cluster's relay has failed: {self.relay.exit_status_text()}") from None
