"""Three hosts in network namespaces, each with a real etcd that the program can reach only by commands.

A fourth namespace holds the program, so that no packet reaches this machine's own network. Run as a
script, this file stands in for ``ssh``, ``docker`` or ``kubectl`` with the arguments of the manual's recipes.
"""

import contextlib
import fcntl
import os
import select
import shutil
import signal
import struct
import subprocess
import sys
import threading
import time
from collections import deque
from pathlib import Path

NUMBERS, OWN = (1, 2, 3), 9
"""The hosts of the nodes, and that of the program."""
DELAY_S = 0.005
_TUNSETIFF, _IFF_TUN_NO_PI = 0x400454CA, 0x1001
NET = "192.0.2."
"""Reserved for tests and examples (RFC 5737)."""
URLS = tuple(f"http://{NET}{number}:2379" for number in NUMBERS)
CUT = "table inet cut { chain in { type filter hook input priority 0; tcp dport 2380 drop; tcp sport 2380 drop; }; }"


def _do(words, *more):
    return subprocess.run([*words.split(), *more], check=True, capture_output=True, text=True).stdout


def are_possible():
    """Whether this user may make namespaces, and has the programs for it."""
    tools = all(map(shutil.which, ("ip", "nft", "unshare"))) and os.access("/dev/net/tun", os.W_OK)
    return tools and not subprocess.call(["unshare", "-n", "true"])


class Hosts:
    """Their files stand in ``folder``, whose name is part of those of the namespaces."""

    def __init__(self, folder):
        self.folder = Path(folder)
        self._wires, self._over, self._router = {}, threading.Event(), threading.Thread(target=self._route)

    def name(self, number):
        return f"{self.folder.name}-{number}"

    def query(self, number, words, *more):
        """Run a command on a host."""
        return _do(f"ip netns exec {self.name(number)} {words}", *more)

    def make(self):
        self.folder.mkdir()
        for tool in ("ssh", "docker", "kubectl"):
            (self.folder / tool).write_text(f'#!/bin/sh\nexec "{sys.executable}" -IS "{__file__}" "$0" "$@"\n')
            (self.folder / tool).chmod(0o700)
        for number in (OWN, *NUMBERS):
            name = self.name(number)
            _do(f"ip netns add {name}")
            self._wires[number] = os.open("/dev/net/tun", os.O_RDWR)
            fcntl.ioctl(self._wires[number], _TUNSETIFF, struct.pack("16sH22x", name.encode(), _IFF_TUN_NO_PI))
            _do(f"ip link set {name} netns {name}")
            self.query(number, f"ip address add {NET}{number}/24 dev {name}")
            self.query(number, f"ip link set {name} up mtu 60000")
            self.query(number, "ip link set lo up")
        self._router.start()
        for number in NUMBERS:
            self.start(number)

    def _route(self):
        """Carry each packet to its host, `DELAY_S` later: many kernels of CI machines have no netem."""
        under_way, readable = deque(), select.poll()
        for wire in self._wires.values():
            readable.register(wire, select.POLLIN)
        while not self._over.is_set():
            for wire, _ in readable.poll(1 if under_way else 100):
                packet = os.read(wire, 65536)
                if packet[0] >> 4 == 4 and packet[19] in self._wires:
                    under_way.append((time.monotonic() + DELAY_S, self._wires[packet[19]], packet))
            while under_way and under_way[0][0] <= time.monotonic():
                os.write(*under_way.popleft()[1:])

    def remove(self):
        self._over.set()
        if self._router.is_alive():
            self._router.join()
        for wire in self._wires.values():
            os.close(wire)
        for number in (OWN, *NUMBERS):
            with contextlib.suppress(subprocess.CalledProcessError):
                for pid in _do(f"ip netns pids {self.name(number)}").split():
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(int(pid), signal.SIGKILL)
                _do(f"ip netns delete {self.name(number)}")

    def start(self, number, after_s=0):
        own, peers = f"http://{NET}{number}", ",".join(f"n{one}=http://{NET}{one}:2380" for one in NUMBERS)
        node = subprocess.Popen(
            f"sleep {after_s}; exec ip netns exec {self.name(number)} etcd --name n{number} --initial-cluster {peers} "
            f"--listen-client-urls {own}:2379 --advertise-client-urls {own}:2379 --listen-peer-urls {own}:2380 "
            f"--initial-advertise-peer-urls {own}:2380 >>{number}.log 2>&1",
            shell=True,
            cwd=self.folder,
            start_new_session=True,
        )
        (self.folder / f"{number}.pid").write_text(str(node.pid))

    def end_pod(self, number, how):
        os.kill(self.pid(number), how)
        self.start(number, after_s=4)  # as Kubernetes does

    def pid(self, number):
        return int((self.folder / f"{number}.pid").read_text())

    def hurt(self):
        """The hosts that are cut off, or whose node is paused."""
        paused = [one for one in NUMBERS if "(stopped)" in Path(f"/proc/{self.pid(one)}/status").read_text()]
        return [one for one in NUMBERS if one in paused or self.query(one, "nft list tables")]


def stand_in(program, *words):
    hosts = Hosts(Path(program).parent)
    match [Path(program).name, *words]:
        case ["ssh", host, "sudo", "systemctl", "kill", "-s", name, "etcd"]:
            os.kill(hosts.pid(host[-1]), signal.Signals[f"SIG{name}"])
        case ["ssh", host, "sudo", "systemctl", "start", "etcd"] | ["docker", "start", host]:
            hosts.start(host[-1])
        case ["ssh", host, "sudo", "nft", "-f", "/etc/cut.nft"]:
            hosts.query(host[-1], "nft", CUT)
        case ["ssh", host, "sudo", "nft", "delete", "table", "inet", "cut"]:
            hosts.query(host[-1], "nft delete table inet cut")
        case ["docker", verb, name]:
            os.kill(
                hosts.pid(name[-1]), {"kill": 9, "stop": 15, "pause": signal.SIGSTOP, "unpause": signal.SIGCONT}[verb]
            )
        case ["kubectl", "get", "pod", name, "-o", _]:
            print(f"{NET}{name[-1]} containerd://{name}")
        case ["kubectl", "delete", "pod", name]:
            hosts.end_pod(name[-1], signal.SIGTERM)
        case ["ssh", host, "sudo", "crictl", "stop", "--timeout", "0", name] if name == f"n{host[-1]}":
            hosts.end_pod(host[-1], signal.SIGKILL)
        case ["ssh", host, line] if f"pod.name=etcd-n{host[-1]} | xargs sudo crictl stop" in line:
            hosts.end_pod(host[-1], signal.SIGKILL if line.endswith(" 0") else signal.SIGTERM)
        case _:
            sys.exit(f"not understood: {words}")
    if (hosts.folder / "hang").exists():
        (hosts.folder / "hang").unlink()
        signal.pause()


if __name__ == "__main__":
    stand_in(*sys.argv[1:])
