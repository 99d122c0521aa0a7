"""How faults can be injected: by the demo cluster, local signals or the user's commands. A command is split into words
once and run without a shell, so a placeholder's value never becomes a word, flag or command of its own."""

import re
import shlex
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final, Protocol

import msgspec

from confman_tui.core.text.numbers import name_list
from confman_tui.settings.faults.kinds import (
    POWER_CUT,
    POWER_CUT_IS_LOCAL_TEXT,
    ROLLING_RESTART,
    UNDONE_BY,
    FaultKind,
    fault_kind_of_drill,
)
from confman_tui.settings.faults.relay_advice import can_use_relay, missing_relay_text
from confman_tui.settings.values import text
from confman_tui.systems import ETCD
from confman_tui.systems.launch import LaunchSpec
from confman_tui.systems.placeholders import supports_relay

SIGNALS: Final = {kind: kind.traits.signal for kind in FaultKind if kind.traits.signal}
"""The value of ``{signal}`` for each kind."""
FAULT_CMD_KINDS: Final = tuple(map(FaultKind, ("kill", "restart", "pause", "resume", "isolate", "heal", "stop")))
"""The kinds of faults that ``--fault-cmd`` can inject or undo. A partition needs a command of its own."""
_KINDS_WITH_CMD_FLAG: Final = (*FAULT_CMD_KINDS, FaultKind.PARTITION)
COMMAND_FLAGS: Final = ("fault-cmd", *(f"{kind}-cmd" for kind in _KINDS_WITH_CMD_FLAG))
LINK_COMMAND_KINDS: Final = (FaultKind.ISOLATE, FaultKind.PARTITION, FaultKind.HEAL)
"""The kinds whose commands also work with ``--launch``."""
SHARED_RESTART_WARNING: Final = "--restart-cmd names no node, so it may affect every node."
REQUIRED_UNDO: Final = {kind: UNDONE_BY[kind] for kind in (FaultKind.PAUSE, FaultKind.PARTITION, FaultKind.ISOLATE)}
"""Maps each kind of fault that would stay in effect after the program exits to the kind that undoes it."""
_NODE_PLACEHOLDERS: Final = ("host", "port", "number", "index", "name", "member")
_PEER_PLACEHOLDERS: Final = tuple(f"peer_{name}" for name in _NODE_PLACEHOLDERS)
_PLACEHOLDER: Final = re.compile(rf"(?<!\$)\{{({'|'.join((*_NODE_PLACEHOLDERS, *_PEER_PLACEHOLDERS))}|signal|fault)\}}")
"""Matches ``{host}`` and ``{signal}`` in ``ssh {host} kill -s {signal} etcd``, but not a shell's ``${name}``."""
_ANY_PLACEHOLDER: Final = re.compile(r"(?a)(?<!\$)\{(\w+)\}")
_SAFE_NAME: Final = re.compile(r"(?a)[A-Za-z0-9][A-Za-z0-9._-]{0,252}")
"""Matches ``etcd-1``: a name that can't be taken for a flag, and has nothing that a shell would interpret."""


def parse_node_command(value: str) -> str:
    """Validate a command for one node. Raise ValueError if it is malformed or has no node placeholder."""
    return _parse_command(value, _NODE_PLACEHOLDERS)


def parse_restart_command(value: str) -> str:
    """Validate a command for one node or, without any placeholder, one that starts whichever node is down."""
    return parse_node_command(value) if _ANY_PLACEHOLDER.search(value) else _splittable(value)


def parse_log_command(value: str) -> str:
    """Validate ``--log-cmd``: a node command without the placeholders that only a fault has. Raises ValueError."""
    command = parse_node_command(value)
    if others := sorted(set(_PLACEHOLDER.findall(command)).difference(_NODE_PLACEHOLDERS)):
        allowed = ", ".join(f"{{{name}}}" for name in _NODE_PLACEHOLDERS)
        raise ValueError(f"has no {{{others[0]}}}, only {allowed}")
    return command


def parse_link_command(value: str) -> str:
    """Validate a command that may name its node by a launch's placeholder; `check_link_command` does the rest."""
    return _parse_command(value, (*_NODE_PLACEHOLDERS, *_ANY_PLACEHOLDER.findall(value)))


def check_link_command(kind: FaultKind, command: str, launch_placeholders: Sequence[str]) -> None:
    """Raise ValueError unless the command says which nodes are meant."""
    names = (*_NODE_PLACEHOLDERS, *launch_placeholders)
    _parse_command(command, names)
    if kind is FaultKind.PARTITION and not any(f"{{peer_{name}}}" in command for name in names):
        raise ValueError(f"must also say which node is the other end: {', '.join(f'{{peer_{n}}}' for n in names)}")


def _splittable(value: str) -> str:
    command = text(value)
    try:
        words = shlex.split(command)
    except ValueError:
        raise ValueError("has a quote that is never closed") from None
    if not any(words):
        raise ValueError("must name a program")
    return command


def _parse_command(value: str, placeholders: Sequence[str]) -> str:
    command = _splittable(value)
    if not set(_ANY_PLACEHOLDER.findall(command)).intersection(placeholders):
        which = ", ".join(f"{{{name}}}" for name in placeholders)
        raise ValueError(f"must say which node is meant: {which}, such as 'systemctl restart node@{{port}}'")
    return command


def parse_fault_command(value: str) -> str:
    """Validate ``--fault-cmd``: a node command that also has ``{signal}`` or ``{fault}``. Raises ValueError."""
    command = parse_node_command(value)
    if not {"signal", "fault"}.intersection(_PLACEHOLDER.findall(command)):
        raise ValueError(
            "must say what is done: {signal} stands for KILL, TERM, STOP or CONT, {fault} for kill, restart and so on"
        )
    return command


def parse_partition_command(value: str) -> str:
    command = parse_link_command(value)
    if not has_peer_placeholder(command):
        check_link_command(FaultKind.PARTITION, command, ())
    return command


def has_peer_placeholder(command: str) -> bool:
    return any(name.startswith("peer_") for name in _ANY_PLACEHOLDER.findall(command))


class FaultSettings(Protocol):
    """The part of `Settings` that says how faults are injected. `Settings` itself imports this module's parsers."""

    @property
    def demo(self) -> bool: ...
    @property
    def system(self) -> str: ...
    @property
    def launch_spec(self) -> LaunchSpec | None: ...
    @property
    def allow_faults(self) -> bool: ...
    @property
    def no_quorum_guard(self) -> bool: ...
    @property
    def fault_cmd(self) -> str | None: ...
    @property
    def commands_by_kind(self) -> Mapping[FaultKind, str]: ...


def can_relay(settings: FaultSettings) -> bool:
    """Return whether the local cluster can send its peer traffic through the relay."""
    if settings.launch_spec is None:
        return settings.system == ETCD.facts.name
    return supports_relay(settings.launch_spec)


class CommandTarget(msgspec.Struct, frozen=True):
    """The node that a fault command is run for, with the values of the placeholders."""

    host: str
    """The node's host as written in ``--nodes``."""
    port: int
    number: int
    """The node's position in ``--nodes``, from 1."""
    name: str
    """What the node calls itself; on etcd, its numeric ID."""
    member: str = ""
    """The node's name in the cluster's member list; empty if that is not known."""
    launch_values: Mapping[str, str] = msgspec.field(default_factory=dict)
    """A launched node's folder and named ports."""


@dataclass(frozen=True, slots=True)
class FaultInjectionMethods:
    """The ways in which faults may be injected into one cluster."""

    is_local_cluster: bool = False
    """Whether it is the demo cluster or a launched one, on which this program injects faults itself."""
    signals: bool = False
    """Whether processes of this machine may be killed and paused."""
    commands: Mapping[FaultKind, str] = field(default_factory=dict)
    relays_messages: bool = True
    """Whether this program carries the demo cluster's Raft messages itself, and so can drop single ones."""
    launched_system: str = field(default="", kw_only=True, compare=False)
    has_relay: bool = True
    """False for launched nodes that connect to each other directly, so that a link fault needs a command."""
    guards_quorum: bool = True
    """False if a schedule may remove the quorum without asking for that, which only a local cluster allows."""
    asks_user: bool = field(default=False, kw_only=True)
    """Whether this is the dashboard on the user's own cluster. There a confirmation takes the place of
    ``--allow-faults`` for one signal, and of ``--restart-cmd`` for one start."""

    @classmethod
    def from_settings(cls, settings: FaultSettings, *, is_local_cluster: bool | None = None) -> FaultInjectionMethods:
        """Build from the settings. ``is_local_cluster``, if given, overrides ``settings.demo``."""
        own = settings.commands_by_kind
        is_local = settings.demo if is_local_cluster is None else is_local_cluster
        if is_local:
            guards_quorum = not settings.no_quorum_guard
            if settings.launch_spec is None:
                return cls(is_local_cluster=True, relays_messages=not can_relay(settings), guards_quorum=guards_quorum)
            links = {kind: own[kind] for kind in LINK_COMMAND_KINDS if kind in own}
            has_relay = can_relay(settings) and not links
            return cls(
                True,
                commands=links,
                relays_messages=False,
                has_relay=has_relay,
                guards_quorum=guards_quorum,
                launched_system=settings.launch_spec.system,
            )
        commands: dict[FaultKind, str] = {}
        if (common := settings.fault_cmd) is not None:
            commands = dict.fromkeys(SIGNALS if "signal" in _PLACEHOLDER.findall(common) else FAULT_CMD_KINDS, common)
        commands.update(own)
        return cls(False, settings.allow_faults, commands)

    @property
    def injects_by_command(self) -> bool:
        """Whether commands inject faults, rather than only restarting nodes that a signal has killed."""
        return bool(self.commands.keys() - {FaultKind.RESTART})

    @property
    def once_confirmed(self) -> FaultInjectionMethods:
        """The methods for a fault that the user has asked for with a key, and confirms."""
        return replace(self, signals=True) if self.asks_user else self

    @property
    def starts_as_it_ran(self) -> bool:
        """Whether a node that a signal has ended may be started again, with the command line that it had."""
        return (self.asks_user or self.signals) and FaultKind.RESTART not in self.commands

    def starts_as_it_ran_after(self, kind: FaultKind) -> bool:
        """Return whether this fault ends a process by a signal, and no command says how to start it again."""
        return kind.ends_process and self.starts_as_it_ran and kind not in self.commands

    def lacks_restart_command_after(self, kind: FaultKind) -> bool:
        """Return whether this fault takes a command to end a node, and no command starts it again. For a signal, only
        the node's process can tell whether ``--restart-cmd`` is needed."""
        is_by_command = kind in self.commands or (self.injects_by_command and not self.signals)
        return kind.ends_process and is_by_command and bool(self.why_unsupported(FaultKind.RESTART))

    def with_restart_command(self, kind: FaultKind) -> list[FaultKind]:
        """Return the kinds that need a flag if this fault is to be injected and undone."""
        return [kind, FaultKind.RESTART] if self.lacks_restart_command_after(kind) else [kind]

    def is_shared(self, kind: FaultKind) -> bool:
        """Return whether the command for ``kind`` names no node, which only a restart command may do."""
        return kind is FaultKind.RESTART and kind in self.commands and not _PLACEHOLDER.search(self.commands[kind])

    @property
    def names_nodes_by_position(self) -> bool:
        """Whether a command names a node by its position in ``--nodes``, which a discovered node lacks."""
        return any(
            place.endswith(("number", "index"))
            for line in self.commands.values()
            for place in _PLACEHOLDER.findall(line)
        )

    def why_unsupported(self, kind: FaultKind) -> str:
        """Return a clause that says why this fault can't be injected; empty if it can.

        That depends on who runs the nodes:

        - The Confman demo can have every fault, because this program carries its Raft messages.
        - The demo's etcd and launched nodes need the relay, a proxy between the nodes, for faults on links. The relay
          sees only byte streams, so it can cut or delay a link, but can't drop single messages. A launch that has no
          relay, or that has commands for its links, can have only the link faults for which it has a command.
        - The user's own cluster gets only what the user has provided for. ``--allow-faults`` allows signals, so
          ``kill`` works, but ``isolate`` needs a command. So does ``restart``, except for a start as the node ran.
        """
        if not self.has_relay and kind not in self.commands and (kind.affects_links or kind is FaultKind.HEAL):
            if self.commands:
                return f"{kind} has no command, and the relay is not used beside fault commands"
            joint = ", or" if can_use_relay(self.launched_system) else ":"
            by_command = f"{joint} give --{kind}-cmd and --heal-cmd" if kind in LINK_COMMAND_KINDS[:2] else ""
            return f"{kind} needs {missing_relay_text(self.launched_system)}{by_command}"
        if not self.relays_messages and kind.drops_messages:
            return (
                f"{kind} drops single Raft messages, which the relay can't do in a byte stream "
                "(use isolate, partition or slow)"
            )
        if self.is_local_cluster or kind in self.commands or (self.signals and kind in SIGNALS):
            return ""
        if kind.affects_links or kind is FaultKind.HEAL:
            cut = kind if kind is FaultKind.PARTITION else FaultKind.ISOLATE
            own = f" or with --{cut}-cmd and --heal-cmd" if kind in _KINDS_WITH_CMD_FLAG else ""
            return f"Raft links can be touched on local clusters only (--demo, --launch){own}"
        if kind is FaultKind.RESTART:
            return "no --restart-cmd says how to start a node again"
        if self.injects_by_command:
            return f"no --{kind}-cmd says how to {kind} a node"
        return "a cluster that is not the demo's needs --allow-faults (for nodes on this machine) or --fault-cmd"

    def why_drill_unsupported(self, fault: str) -> str:
        """Return a clause that says why a drill with this value of ``--fault`` can't run; empty if it can."""
        if fault == POWER_CUT and not self.is_local_cluster:
            return POWER_CUT_IS_LOCAL_TEXT
        kind = fault_kind_of_drill(fault)
        # The API's single steps have a drill's settings too, and may leave a node down. So any other drill asks for the
        # way back only when it is planned.
        kinds = self.with_restart_command(kind) if fault == ROLLING_RESTART else [kind]
        return self.why_flags_are_missing(kinds) or self.why_unsupported(kind)

    def why_flags_are_missing(self, kinds: Iterable[FaultKind]) -> str:
        """Return a clause that names every flag that the user's own cluster lacks for these faults, so that one
        refusal is enough. It is empty if none is missing, or if no flag would help."""
        if self.is_local_cluster:
            return ""
        lacking = [kind for kind in kinds if kind in _KINDS_WITH_CMD_FLAG and self.why_unsupported(kind)]
        flags = list(dict.fromkeys(flag for kind in lacking for flag in self._flags_for(kind)))
        if not flags:
            return ""
        # Launched nodes may need the commands for links too.
        local = "--demo needs" if any(kind.affects_links for kind in lacking) else "--launch and --demo need"
        none = {1: "no such flag", 2: "neither"}.get(len(flags), "none of these")
        return f"a cluster of your own needs {name_list(flags)}; {local} {none}"

    def _flags_for(self, kind: FaultKind) -> list[str]:
        if kind in SIGNALS and not self.injects_by_command:
            return ["--allow-faults (or --fault-cmd, for nodes on other machines)"]
        needed = [kind, REQUIRED_UNDO[kind]] if kind in REQUIRED_UNDO else [kind]
        return [f"--{command}-cmd" for command in needed if command not in self.commands]

    def template(self, kind: FaultKind) -> tuple[str, ...]:
        """Return the command line for any node: only ``{signal}`` and ``{fault}`` are filled in."""
        return self._fill_placeholders(kind, {})

    def _fill_placeholders(self, kind: FaultKind, values: Mapping[str, str]) -> tuple[str, ...]:
        values = {"signal": SIGNALS.get(kind, ""), "fault": str(kind), **values}
        return _filled(self.commands[kind], values)

    def command_line(
        self, kind: FaultKind, target: CommandTarget, peer: CommandTarget | None = None
    ) -> tuple[str, ...]:
        """Return the command for a node; ``peer`` is the other end of a partition. Raise ValueError if a needed name is
        unknown or unsafe. The error's text is meant to follow the node's name."""
        command = self.commands[kind]
        peers = {} if peer is None else _placeholder_values(command, peer, "peer_")
        return self._fill_placeholders(kind, _placeholder_values(command, target, "") | peers)


def node_command_line(command: str, target: CommandTarget) -> tuple[str, ...]:
    """Fill in a command's node placeholders. Raise ValueError if a needed value is unknown or unsafe."""
    if not target.number and {"number", "index"}.intersection(_PLACEHOLDER.findall(command)):
        raise ValueError("has no position in --nodes")
    return _filled(command, _placeholder_values(command, target, ""))


def _filled(command: str, values: Mapping[str, str]) -> tuple[str, ...]:
    words = shlex.split(command)
    return tuple(_ANY_PLACEHOLDER.sub(lambda place: values.get(place[1], place[0]), word) for word in words)


def _placeholder_values(command: str, target: CommandTarget, prefix: str) -> dict[str, str]:
    positions = {"host": target.host, "port": str(target.port)}
    positions |= {"number": str(target.number), "index": str(target.number - 1)}
    found = _PLACEHOLDER.findall(command)
    used = [name for name in _NODE_PLACEHOLDERS if prefix + name in found]
    if "member" in used and not target.member:
        raise ValueError("has no known member name, so {member} can't be used: take {host} or {number}")
    names = {"name": target.name, "member": target.member}
    # Names are the server's text, and a command may pass them on to a shell elsewhere, as ssh does.
    if any(place in used and not _SAFE_NAME.fullmatch(name) for place, name in names.items()):
        raise ValueError("has a name with characters other than letters, digits, dots, hyphens and underscores")
    return {prefix + name: value for name, value in {**target.launch_values, **positions, **names}.items()}
