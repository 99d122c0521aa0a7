"""Settings for injecting faults in benchmark runs and in drills (rounds of one fault and the recovery from it)."""

from dataclasses import dataclass
from functools import partial
from typing import Any

from confman_tui.settings import values
from confman_tui.settings.command_table import BENCH_ONLY, BENCH_OR_DRILL
from confman_tui.settings.faults import injection, schedule
from confman_tui.settings.faults.kinds import ALL_FAULTS, POWER_CUT, ROLLING_RESTART, FaultKind
from confman_tui.settings.setting import setting

_option = partial(setting, "faults")


def _command_option(fault: str, help: str) -> Any:
    is_for_links = fault in injection.LINK_COMMAND_KINDS
    parse = injection.parse_link_command if is_for_links else injection.parse_node_command
    return _option(f"--{fault}-cmd CMD", BENCH_OR_DRILL, help, parse, repr=False)


@dataclass(frozen=True, kw_only=True)
class FaultOptions:
    """``allow_faults`` permits Unix signals to the user's local nodes; the ``*_cmd`` fields are command templates. A
    drill injects ``fault`` in each of its ``rounds``, and fails if write downtime exceeds ``max_unavailable_s``."""

    allow_faults: bool = _option(
        "--allow-faults",
        BENCH_OR_DRILL,
        "let drills and schedules kill, stop and pause your own cluster's nodes on loopback",
    )
    fault_cmd: str | None = _option(
        "--fault-cmd CMD",
        BENCH_OR_DRILL,
        "command that injects faults on remote nodes, such as 'ssh {host} sudo systemctl kill -s {signal} etcd'. "
        "{signal}: KILL, TERM, STOP or CONT; {fault}: kill, stop, restart, pause, resume, isolate or heal; the node: "
        "{host}, {port}, {number} from 1, {index} from 0, {member} (its configured name), {name} (on etcd its ID)",
        injection.parse_fault_command,
        repr=False,
    )
    kill_cmd: str | None = _command_option(
        "kill", "command that kills a node, instead of --fault-cmd: 'docker kill etcd{number}'"
    )
    stop_cmd: str | None = _command_option(
        "stop", "command that stops a node gracefully and waits for its exit: 'ssh {host} sudo systemctl stop etcd'"
    )
    restart_cmd: str | None = _option(
        "--restart-cmd CMD",
        BENCH_OR_DRILL,
        "command that starts a killed or stopped node: 'docker start etcd{number}'; without a placeholder, whichever "
        "node is down",
        injection.parse_restart_command,
        repr=False,
    )
    pause_cmd: str | None = _command_option("pause", "command that pauses a node; needs --resume-cmd")
    resume_cmd: str | None = _command_option("resume", "command that resumes a paused node; also run on exit")
    isolate_cmd: str | None = _command_option(
        "isolate", "command that cuts a node off from its peers; needs --heal-cmd"
    )
    partition_cmd: str | None = _option(
        "--partition-cmd CMD",
        BENCH_OR_DRILL,
        "command that cuts the link between a node and one peer: {peer_host}, {peer_port}, {peer_number}, "
        "{peer_index}, {peer_member} or {peer_name}; needs --heal-cmd, which may use them too",
        injection.parse_partition_command,
        repr=False,
    )
    heal_cmd: str | None = _command_option(
        "heal", "command that reconnects an isolated or partitioned node; also run on exit"
    )
    faults: str | None = _option(
        "--faults SCHEDULE",
        BENCH_ONLY,
        "fault schedule for each run: 'kill leader @10s for 8s; pause follower @20s for 5s; revive all @30s', @FILE "
        "or random:N[+links][+power-cut]. Faults: kill, stop, pause, isolate, partition … from …, slow … by TIME and, "
        "on Confman's demo cluster, mute, deafen, lose N% to …. Targets: leader, follower, majority, node:N, step:N, "
        "all. Events instead of times: 'isolate leader after 100 writes until election; end after recovery'",
        schedule.parse_faults_option,
        flag_only=True,
    )
    """The schedule's normalised text; None: no faults."""
    no_quorum_guard: bool = _option(
        "--no-quorum-guard",
        BENCH_ONLY,
        "with --demo or --launch: inject each fault of --faults at once, even if that leaves no quorum",
        flag_only=True,
    )
    as_trial: bool = _option(
        "--as-trial",
        BENCH_ONLY,
        "with --demo or --launch: run with the settings of a hunt's trial, and fail (exit code 4) if the cluster, a "
        "node or an operation makes no progress, or a node crashes while it shuts down",
        flag_only=True,
    )
    seed: int | None = _option(
        "--seed N",
        BENCH_ONLY,
        "seed for --faults random:N (default: a random one, which is printed)",
        values.integer_parser(0, 999_999_999),
        flag_only=True,
    )
    """The seed of a random fault schedule. One is generated if the schedule is random and none is given."""
    rounds: int = _option(
        "--rounds N", BENCH_OR_DRILL, "number of rounds in a drill, 1 to 1000", values.integer_parser(1, 1000), "5"
    )
    fault: str = _option(
        "--fault KIND",
        BENCH_OR_DRILL,
        "fault that a drill injects on the leader: kill, stop (SIGTERM), pause, isolate, partition (from a follower), "
        "slow (by 200ms) or, on Confman's demo cluster, mute (drop outgoing Raft messages), deafen (drop incoming "
        "ones), lose (20%); rolling-restart stops and restarts each member in turn, the leader last; power-cut kills "
        "and restarts all nodes of a demo or launched cluster at once",
        values.choice([*(kind.value for kind in ALL_FAULTS), ROLLING_RESTART, POWER_CUT]),
        FaultKind.KILL.value,
    )
    max_unavailable_s: float | None = _option(
        "--max-unavailable TIME",
        BENCH_OR_DRILL,
        "exit with 4 if write downtime exceeds this in a round or between two",
        values.seconds(0.0, 3600.0, "more than 0 and at most 1 h"),
    )

    @property
    def commands_by_kind(self) -> dict[FaultKind, str]:
        """The commands that are given for one kind of fault each, unlike ``--fault-cmd``."""
        commands = {
            FaultKind.KILL: self.kill_cmd,
            FaultKind.RESTART: self.restart_cmd,
            FaultKind.PAUSE: self.pause_cmd,
            FaultKind.RESUME: self.resume_cmd,
            FaultKind.ISOLATE: self.isolate_cmd,
            FaultKind.HEAL: self.heal_cmd,
            FaultKind.STOP: self.stop_cmd,
            FaultKind.PARTITION: self.partition_cmd,
        }
        return {kind: command for kind, command in commands.items() if command is not None}
