"""Finds the process that listens on a node's port, and describes it without secrets."""

import os
import signal
import socket
import sys
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from functools import partial

import msgspec
import psutil

from confman_tui.clients.addresses import host_of, is_loopback, port_of
from confman_tui.core.machine.processes import PROCESS_ERRORS, identity_of, still_runs
from confman_tui.core.text.secret_forms import redact_secrets
from confman_tui.core.text.untrusted import printable_line
from confman_tui.faults.control import FaultRefusedError, NotTheNodeError

WILDCARD_ADDRESSES = frozenset({"0.0.0.0", "::", ""})
_LOCALHOST = frozenset({"127.0.0.1", "::1"})
MAX_COMMAND_CHARS = 160


def format_command(arguments: Sequence[str]) -> str:
    return printable_line(" ".join(redact_secrets(arguments)), MAX_COMMAND_CHARS)


class ListeningProcess(msgspec.Struct, frozen=True):
    pid: int
    identity: str
    """Tells it from a later process with the same pid."""
    command: str
    """The command line for display: shortened, and with secrets redacted."""
    arguments: tuple[str, ...] = ()
    """The whole command line, redacted."""
    folder: str = ""
    """Its working folder; empty if that can't be read."""

    def send_signal(self, signal_number: signal.Signals) -> bool:
        """Send a signal if this same process still runs; return False if it is gone."""
        try:
            with ExitStack() as opened:
                send = partial(os.kill, self.pid)
                if sys.platform == "linux":
                    with suppress(AttributeError, OSError):  # not every Python, kernel or sandbox has it
                        # From here on, the descriptor refers to one process, even if its pid is reused.
                        handle = os.pidfd_open(self.pid)
                        opened.callback(os.close, handle)
                        send = partial(signal.pidfd_send_signal, handle)
                runs = still_runs(self.pid, self.identity)
                if runs is False:
                    return False
                if runs is None and signal_number != signal.SIGCONT:  # which harms no other process
                    raise FaultRefusedError(f"pid {self.pid} can't be inspected, so it may not be the node any more")
                send(signal_number)
        except ProcessLookupError:
            return False
        except PermissionError as error:
            raise FaultRefusedError(f"the system does not allow a signal to pid {self.pid}") from error
        return True

    def alive(self) -> bool:
        return still_runs(self.pid, self.identity) is not False

    def is_stopped(self) -> bool:
        try:
            return psutil.Process(self.pid).status() in (psutil.STATUS_STOPPED, psutil.STATUS_TRACING_STOP)
        except PROCESS_ERRORS:
            return False


def _host_addresses(node: str) -> frozenset[str]:
    host = host_of(node)
    return _LOCALHOST if host == "localhost" else frozenset({host})


def listening_sockets() -> list[tuple[str, int, int | None]]:
    """Return (address, port, pid) of each listening TCP socket; pid is None if the OS does not reveal it.
    Takes up to some 100 ms."""
    found: list[tuple[str, int, int | None]] = []
    try:
        for connection in psutil.net_connections(kind="tcp"):
            if connection.status == psutil.CONN_LISTEN and connection.laddr:
                found.append((connection.laddr.ip, connection.laddr.port, connection.pid))
        return found
    except FileNotFoundError:
        return []  # without /proc
    except PROCESS_ERRORS:
        pass  # macOS shows all sockets only to root, and only if every process can be read
    for pid in psutil.pids():  # `process_iter` would end at the first process that raises
        with suppress(*PROCESS_ERRORS):
            for own in psutil.Process(pid).net_connections(kind="tcp"):
                if own.status == psutil.CONN_LISTEN and own.laddr:
                    found.append((own.laddr.ip, own.laddr.port, pid))
    return found


def _owners_of(node: str, sockets: Sequence[tuple[str, int, int | None]]) -> list[int | None]:
    """Return the pid of each of the `listening_sockets` that takes the connections to a node on the loopback."""
    on_port = [(address, pid) for address, port, pid in sockets if port == port_of(node)]
    exact = [pid for address, pid in on_port if strip_ipv4_mapped_prefix(address) in _host_addresses(node)]
    return exact or [pid for address, pid in on_port if address in WILDCARD_ADDRESSES]


def find_listener(node: str, nodes: Sequence[str] = ()) -> ListeningProcess:
    """Return this user's process that listens on the node's loopback port.

    The process is about to get a signal, so any doubt raises FaultRefusedError: there is not exactly one such process,
    it is this program or one of its ancestors, or it also listens for another of the ``nodes``. For example, one ssh
    process that forwards the ports of all three nodes is not a node.
    """
    port = port_of(node)
    if not is_loopback(node):
        raise FaultRefusedError(f"{node} is not on this machine's loopback, and faults stay on this machine")
    try:
        sockets = listening_sockets()
    except OSError as error:
        raise FaultRefusedError(
            f"this system doesn't show which process listens on port {port}: {error.filename or error.strerror}"
        ) from error
    owners = _owners_of(node, sockets)
    is_listed = any(listed_port == port for _, listed_port, _ in sockets)
    # The OS hides another user's process in two ways: it lists the socket without a pid or, as macOS does, not at all.
    # In the second case, only a connection shows that something listens.
    if None in owners or (not is_listed and accepts_connections(node)):
        raise FaultRefusedError(f"the process that listens on port {port} belongs to another user")
    pids = {pid for pid in owners if pid is not None}
    if not pids:
        raise FaultRefusedError(f"no process listens on port {port}")
    for pid in tuple(pids):
        pids |= _relatives_listening(pid, port)
    if len(pids) > 1:
        several = ", ".join(map(str, sorted(pids)))
        raise FaultRefusedError(
            f"several processes listen on port {port} (pid {several}): can't tell which is the node"
        )
    found = _validated_listener(pids.pop(), port)
    if any(found.pid in _owners_of(other, sockets) for other in nodes if other != node and is_loopback(other)):
        raise NotTheNodeError(
            f"one process (pid {found.pid}) owns the ports of several nodes, so a signal would hit them all: "
            "give --fault-cmd"
        )
    return found


def _relatives_listening(pid: int, port: int) -> set[int]:
    """Return the pids of ancestors and descendants that also listen on the port; the OS names only one per socket."""
    found: set[int] = set()
    with suppress(*PROCESS_ERRORS):
        process = psutil.Process(pid)
        for relative in (*process.parents(), *process.children(recursive=True)):
            with suppress(*PROCESS_ERRORS):
                if any(
                    connection.status == psutil.CONN_LISTEN and connection.laddr and connection.laddr.port == port
                    for connection in relative.net_connections(kind="tcp")
                ):
                    found.add(relative.pid)
    return found


def _validated_listener(pid: int, port: int) -> ListeningProcess:
    try:
        process = psutil.Process(pid)
        if hasattr(os, "getuid") and process.uids().real != os.getuid():
            raise FaultRefusedError(
                f"the process that listens on port {port} (pid {pid}) belongs to another user ({process.username()})"
            )
        if pid == os.getpid():
            raise FaultRefusedError(f"this program itself listens on port {port}")
        if pid in {parent.pid for parent in psutil.Process().parents()} or pid == 1:
            raise FaultRefusedError(f"this program was started by the process that listens on port {port} (pid {pid})")
        arguments = process.cmdline() or [process.name()]
        if not (identity := identity_of(pid)):
            raise FaultRefusedError(f"the process that listens on port {port} (pid {pid}) can't be inspected")
        folder = ""
        with suppress(*PROCESS_ERRORS):
            folder = process.cwd()
        return ListeningProcess(pid, identity, format_command(arguments), tuple(redact_secrets(arguments)), folder)
    except psutil.NoSuchProcess as error:
        raise FaultRefusedError(f"the process that listened on port {port} has just ended") from error
    except psutil.AccessDenied as error:
        raise FaultRefusedError(
            f"the process that listens on port {port} (pid {pid}) can't be inspected: it belongs to another user"
        ) from error
    except PROCESS_ERRORS as error:
        raise FaultRefusedError(f"the process that listens on port {port} (pid {pid}) can't be inspected") from error


def strip_ipv4_mapped_prefix(address: str) -> str:
    return address.removeprefix("::ffff:")


def accepts_connections(node: str) -> bool:
    try:
        with socket.create_connection((host_of(node), port_of(node)), timeout=0.5):
            return True
    except OSError:
        return False
