"""Runs the Python API's commands with the command line's own parser and headless front end."""

import io
import math
import os
import shlex
from collections.abc import Callable
from dataclasses import replace
from typing import Any, cast

from msgspec import structs

from confman_tui import cli, headless
from confman_tui.api.node_steps import STEPS, NodeSteps
from confman_tui.api.pipe_messages import CONNECT, WITHOUT_CLUSTER, CommandReply, CommandRequest, FlagValues
from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core import errors
from confman_tui.faults.control import LocalClusterControl
from confman_tui.feature import feature_named, use_features
from confman_tui.features import FEATURES
from confman_tui.headless_status import run_status
from confman_tui.launch.process_cluster import ProcessCluster
from confman_tui.presentation.printed_summary import CommandOutput
from confman_tui.printing.event_printer import Printer
from confman_tui.results.verdict import Verdict
from confman_tui.runner_command import RunnerCommand
from confman_tui.session.cluster_access.identify import nodes_of
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.settings import Settings, resolve
from confman_tui.settings.command_line import parse
from confman_tui.settings.command_table import BENCH, CAPACITY, COMMANDS, DEMO, DRILL, STATUS
from confman_tui.settings.faults.injection import can_relay
from confman_tui.settings.options import SETTINGS
from confman_tui.settings.resolution import Flags
from confman_tui.start_checks import check_settings
from confman_tui.storage.files.scenario_json import scenario_document
from confman_tui.wording.verdicts import reason_text

_FRONT_ENDS: dict[str, Callable[[Settings, MakeLocalCluster, Printer], int]] = {
    STATUS: run_status,
    BENCH: headless.run_measurement,
    DRILL: headless.run_measurement,
    CAPACITY: headless.run_measurement,
}
_SETTING_BY_FLAG = {flag.lstrip("-"): one for one in SETTINGS for flag in (one.name, one.alias) if flag}
_FLAGS_THAT_RUN_NOTHING = frozenset(
    ("help", "help-all", "help-keys", "help-thresholds", "version", "print-config", "results-only")
)
_CLUSTER_SELECTION_FLAGS = frozenset(("demo", "nodes", "host", "context", "from-env"))
_VARIABLES_READ_AS_SETTINGS = (
    *("CONFMAN_BENCH_API_KEY", "CONFMAN_BENCH_PASSWORD", "CONFMAN_BENCH_WORKER_TOKEN"),
    *("ETCDCTL_", "CONSUL_", "VAULT_"),
)
"""Prefixes of the caller's variables that count as settings. Other ``CONFMAN_BENCH_`` variables would make a test
depend on the shell that runs it."""
_DEMO_READY_TIMEOUT_S = 60.0


class HeadlessCommands:
    """Remembers the flags of ``demo`` or ``connect``, and keeps a demo cluster running between commands."""

    def __init__(self) -> None:
        use_features(FEATURES)
        self._defaults: FlagValues = {}
        self._local_cluster: ProcessCluster | None = None
        self._steps = NodeSteps(self._running_demo)

    def run(self, request: CommandRequest) -> CommandReply:
        """Run one command. Raises ConfmanTuiError for bad flags, or if the demo cluster does not start."""
        os.chdir(request.working_directory)
        if request.command == WITHOUT_CLUSTER:
            return CommandReply()
        if (command := feature_named(request.command).runner_command()) is not None:
            return _run_on_new_clusters(command, request)
        if request.command in (CONNECT, DEMO):
            return self._open_cluster(request)
        if request.command in STEPS:
            command_of_flags = STATUS if request.command == "leader" else DRILL  # asking needs no right to faults
            flags = {} if request.command == "leader" else request.flags
            settings = self._resolve_settings(command_of_flags, flags, request.variables, check=False)
            return CommandReply(nodes=[self._steps.run(STEPS[request.command], settings, request.words[0])])
        if fixed := [name for name in request.flags if _is_cluster_defining_flag(name)]:
            raise errors.UsageError(f"--{fixed[0]} describes the cluster: give it to api.demo() or api.connect()")
        settings = self._resolve_settings(request.command, request.flags, request.variables)
        return self._execute(settings)

    def close(self) -> None:
        self._steps.close()
        if self._local_cluster is not None:
            self._local_cluster.stop()

    def _open_cluster(self, request: CommandRequest) -> CommandReply:
        flags = request.flags
        if request.command == DEMO and "launch" not in flags:
            flags = {**flags, "demo": True}
        if request.command == CONNECT and "launch" in flags:
            raise errors.UsageError("api.connect() is for a running cluster; api.launch() starts your build")
        if request.command == CONNECT and flags.get("demo"):
            raise errors.UsageError("api.connect() is for your own cluster; api.demo() starts a demo cluster")
        if request.command == DEMO:
            flags = {"demo-ports": "auto", **flags}  # tests run side by side
        for name, value in flags.items():
            takers = _SETTING_BY_FLAG[name].commands if name in _SETTING_BY_FLAG else ()
            _parse_flags(next((command for command in _FRONT_ENDS if command in takers), BENCH), {name: value}, {})
        self._defaults = flags
        settings = self._resolve_settings(STATUS, {}, request.variables)
        if request.command == CONNECT:
            return structs.replace(self._execute(settings), nodes=list(nodes_of(settings)))
        self._local_cluster = cli.make_local_cluster(settings)
        self._local_cluster.start()
        if not self._local_cluster.wait_ready(math.inf if settings.launch_spec else _DEMO_READY_TIMEOUT_S):
            raise errors.ClusterError(f"the demo cluster has no leader after {_DEMO_READY_TIMEOUT_S:g} s")
        return CommandReply(nodes=list(self._local_cluster.urls))

    def _resolve_settings(
        self, command: str, flags: FlagValues, environment: dict[str, str], *, check: bool = True
    ) -> Settings:
        inherited = {
            name: value for name, value in self._defaults.items() if command in _SETTING_BY_FLAG[name].commands
        }
        overridden = {_SETTING_BY_FLAG.get(name) for name in flags}
        given = {name: value for name, value in inherited.items() if _SETTING_BY_FLAG[name] not in overridden} | flags
        if COMMANDS[command].offers_every_run:
            given["headless"] = True
        variables = (
            {}
            if self._defaults.get("demo")
            else {name: value for name, value in environment.items() if name.startswith(_VARIABLES_READ_AS_SETTINGS)}
        )
        resolved = resolve(command, _parse_flags(command, given, variables), variables)
        if check:
            check_settings(resolved)
        # Any later command may cut a link, so the relay is always there.
        settings = replace(resolved.settings, demo_relay=resolved.settings.demo and can_relay(resolved.settings))
        # With a data folder, each run removes its keys instead of leaving that to the end of the demo cluster.
        return replace(settings, demo_data=self._local_cluster.data_folder) if self._local_cluster else settings

    def _execute(self, settings: Settings) -> CommandReply:
        collector = _ReplyCollector()
        with cli.features_serving(settings):
            _FRONT_ENDS[settings.command](settings, self._running_demo, collector)
        return collector.reply

    def _running_demo(self, settings: Settings) -> LocalClusterControl:
        return cast(LocalClusterControl, _PersistentCluster(self._local_cluster))


def _run_on_new_clusters(command: RunnerCommand[Any], request: CommandRequest) -> CommandReply:
    variables: dict[str, str] = {}  # the caller's credentials are for its own cluster
    flags = _parse_flags(request.command, request.flags, variables)
    collector = _ReplyCollector()
    plan = command.plan(resolve(request.command, flags, variables, arguments=request.words), flags, variables)
    with cli.features_serving(plan.settings):
        command.run_headless(plan, cli.make_local_cluster, collector)
    # whatever ended it, its finished runs are a result
    return structs.replace(collector.reply, error="")


def _is_cluster_defining_flag(flag: str) -> bool:
    """Return whether the flag selects the cluster or its system, or configures the demo cluster."""
    name = _SETTING_BY_FLAG[flag].name if flag in _SETTING_BY_FLAG else ""
    return name in _CLUSTER_SELECTION_FLAGS or name.startswith(("demo-", "system", "etcd", "launch", "lose-unsynced"))


def _parse_flags(command: str, flags: FlagValues, variables: dict[str, str]) -> Flags:
    """Parse the API's keyword arguments as a command line, so that both accept and reject the same values.

    - A secret without a flag, such as the password, goes into the environment ``variables``.
    - True becomes ``--name``. False becomes ``--name=no`` for a switch, and also for an unknown name, so that the
      parser rejects the name. For a flag that takes a value, False means that the flag is not given.
    - A list repeats a repeatable flag (``--name=a --name=b``), and is joined for any other flag (``--name=a,b``).
    """
    words = list(COMMANDS[command].words)
    for name, value in flags.items():
        setting = _SETTING_BY_FLAG.get(name)
        if name in _FLAGS_THAT_RUN_NOTHING:
            raise errors.UsageError(f"--{name} runs nothing, so it is for the command line only")
        if setting is not None and setting.env_only:
            variables[setting.env_variable or ""] = shlex.join(value) if isinstance(value, list) else str(value)
        elif isinstance(value, bool):
            if value or setting is None or setting.switch:
                words.append(f"--{name}" if value else f"--{name}=no")
        elif isinstance(value, list) and setting is not None and setting.many:
            words += [f"--{name}={item}" for item in value]
        else:
            words.append(f"--{name}={value if isinstance(value, str) else ','.join(value)}")
    return parse(words).flags


class _PersistentCluster:
    """Wraps the demo cluster and ignores `stop`, so that the cluster keeps running after each command's session."""

    def __init__(self, local_cluster: ProcessCluster | None) -> None:
        self._local_cluster = local_cluster

    def __getattr__(self, name: str) -> Any:
        return getattr(self._local_cluster, name)

    def wait_ready(self, deadline_s: float) -> bool:
        """Return True at once; if an earlier run left a node down, the session reports that itself."""
        return True

    def stop(self, timeout_s: float = 0.0) -> None:
        pass


class _ReplyCollector(Printer):
    """Builds the reply from what a headless command would print."""

    def __init__(self) -> None:
        super().__init__(io.StringIO())
        self.reply = CommandReply()

    def print_line(self, text: str) -> None:
        self.reply.log.append(text)

    def print_result(self, output: CommandOutput, *, as_json: bool) -> None:
        self.reply.document, self.reply.summary = output.document(), output.summary()
        self.reply.runs = [scenario_document(run) for run in output.runs]

    def print_exit_reasons(self, verdict: Verdict, names: NodeNames = NO_NAMES) -> None:
        reply = self.reply
        texts = [reason_text(reason, names) for reason in verdict.failures]
        reply.exit_code = verdict.exit_code
        if not reply.summary or (not reply.runs and verdict.exit_code in (errors.EXIT_USAGE, errors.EXIT_NO_CLUSTER)):
            reply.error = "\n".join(texts) or "nothing was run"
        elif unsaid := [text for text in texts if text not in reply.summary]:
            reply.summary += f"\n\nexit code {verdict.exit_code}: " + "\n".join(unsaid)
