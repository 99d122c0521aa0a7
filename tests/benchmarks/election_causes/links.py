"""Cuts and delays the packets between nodes, and leaves their clients alone. It changes the routes and the firewall of
the network namespace that it runs in.

The firewall marks each connection between two nodes with one bit for each of them: the caller is known by its group,
the target by its port. While a node is impaired, the packets of its connections are routed into a tun device. A thread
drops them there, or hands them back later, since many kernels have no netem.
"""

import fcntl
import itertools
import os
import select
import struct
import subprocess
import threading
import time
from collections import deque
from pathlib import Path

from tests.benchmarks.election_causes.clusters import Node

_DEVICE = "detour"
_TUNSETIFF = 0x400454CA
_IFF_TUN_NO_PI = 0x1001
_ROUTING = f"""
link set lo up
link set {_DEVICE} up mtu 65535 txqueuelen 10000
route add default dev {_DEVICE} table 7
rule add pref 10 fwmark 1 lookup 7
rule add pref 20 lookup local
rule del pref 0
"""
_KERNEL_SETTINGS = {
    f"ipv4/conf/{_DEVICE}/route_localnet": 1,
    f"ipv4/conf/{_DEVICE}/accept_local": 1,
    f"ipv4/conf/{_DEVICE}/rp_filter": 0,
    "ipv4/conf/all/rp_filter": 0,
    "netfilter/nf_conntrack_tcp_be_liberal": 1,  # or a late packet belongs to no connection, and passes
}


def _firewall(*commands: str) -> None:
    subprocess.run(["nft", "-f", "-"], input="\n".join(commands), text=True, check=True)


def _bits(*nodes: Node) -> int:
    return sum(1 << node.number for node in nodes)


class Links:
    """Create it before the nodes start."""

    def __init__(self, nodes: list[Node]) -> None:
        self._delay_s: float | None = None
        self._device = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(self._device, _TUNSETIFF, struct.pack("16sH22x", _DEVICE.encode(), _IFF_TUN_NO_PI))
        subprocess.run(["ip", "-batch", "-"], input=_ROUTING, text=True, check=True)
        _firewall(
            "add table ip links",
            "add chain ip links name { type filter hook output priority -160; }",
            "add chain ip links impair { type route hook output priority -150; }",
            *(
                f"add rule ip links name ct state new meta skgid {caller.group} "
                f"th dport {{ {target.peer_port}, {target.gossip_port} }} ct mark set {_bits(caller, target)}"
                for caller, target in itertools.permutations(nodes, 2)
            ),
        )
        for name, value in _KERNEL_SETTINGS.items():
            Path("/proc/sys/net", name).write_text(str(value))
        threading.Thread(target=self._carry, daemon=True).start()

    def impair(self, nodes: list[Node], delay_s: float | None = None) -> None:
        """Delay the packets from and to these nodes, or without a delay, drop them."""
        self._delay_s = delay_s
        _firewall(f"add rule ip links impair ct mark and {_bits(*nodes)} != 0 meta mark set 1")

    def heal(self) -> None:
        _firewall("flush chain ip links impair")

    def _carry(self) -> None:
        under_way: deque[tuple[float, bytes]] = deque()
        while True:
            wait_s = max(0.0, under_way[0][0] - time.monotonic()) if under_way else None
            if select.select([self._device], [], [], wait_s)[0]:
                packet = os.read(self._device, 65536)
                if self._delay_s is not None:
                    under_way.append((time.monotonic() + self._delay_s, packet))
            while under_way and under_way[0][0] <= time.monotonic():
                os.write(self._device, under_way.popleft()[1])
