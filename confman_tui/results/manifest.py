"""A saved run's ``run.json``: everything needed to list the run and to decide whether two runs are comparable."""

from typing import Any

import msgspec

from confman_tui.checks.client_stall import ClientStall
from confman_tui.core.errors import Bottleneck, ExitReason
from confman_tui.findings.finding import Finding
from confman_tui.findings.violation_count import ViolationCount
from confman_tui.results.metrics import lost_writes, lower_bounds_in, values_in
from confman_tui.results.model import ScenarioResult
from confman_tui.results.run_kind import RunKind
from confman_tui.results.series import RunSeries
from confman_tui.results.trail_sizes import TrailSize
from confman_tui.results.tree import AnyResult
from confman_tui.results.verdict import Verdict, label_of, verdict_of
from confman_tui.results.warmth import Warmth
from confman_tui.settings.scenarios import shown_run_name

SCHEMA_VERSION = 12
"""Version of ``run.json``, to be raised by one with every addition."""

CountingRules = dict[str, tuple[str, ...]]
"""By the name of a rule, the metrics that it could have changed in a run."""


class MonitoringInfo(msgspec.Struct, frozen=True, kw_only=True):
    """The polling intervals of a run, and the polls and probe writes that monitoring sent (None until the end)."""

    poll_s: float
    alert_s: float
    """Seconds between health polls of a node during an incident; ``poll_s`` applies otherwise."""
    probe_s: float | None
    """Seconds without a write after which monitoring sends a probe write; 0 for never, None for as needed."""
    polls: int | None = None
    probe_writes: int | None = None


class Machine(msgspec.Struct, frozen=True, kw_only=True):
    """The machine that generated the load: usable CPU cores, CPU model, memory, OS release and Python version."""

    cores: int | None = None
    model: str = ""
    memory_bytes: int | None = None
    kernel: str = ""
    python: str = ""


class ClusterInfo(msgspec.Struct, frozen=True, kw_only=True):
    nodes: tuple[str, ...] = ()
    entry: str = ""
    """The endpoint that the user gave, from which the other nodes were discovered."""
    demo: bool = False
    """Whether this program started the cluster: the demo, or a launched one. The name is that of the saved field."""
    fsync: bool | None = None
    """Whether the demo cluster's nodes used fsync; None for other clusters."""
    election_timeout_ms: tuple[int, int] | None = None
    heartbeat_ms: int | None = None
    """Set only for the demo cluster, as is ``election_timeout_ms``, which is (min, max)."""
    rtt_ms: int = 0
    """The simulated round-trip time between the demo cluster's nodes."""
    relay: bool = False
    """Whether the demo etcd cluster's Raft traffic went through the proxy that injects network faults."""
    lose_unsynced: bool = False
    """Whether killed nodes lost their unsynced data (``--lose-unsynced``)."""
    server_version: str = ""
    system: str = "Confman"
    consistency: str = ""
    """The requested read consistency; empty if the servers' own setting applies."""
    context: str = ""
    """The cluster's name in the settings file (``--context``)."""
    launch: str = ""
    """The short name of ``--launch``, which also sets ``demo``."""
    launch_env: tuple[str, ...] = ()
    """The variables of ``--launch-env`` as ``NAME=VALUE``, with credentials hidden."""
    file_system: str = ""
    """The type of file system that held the demo or launched nodes' data, such as ``ext4``."""
    nodes_started: float | None = None
    """When the youngest node's process was started; None if unknown."""

    @property
    def name(self) -> str:
        """The name in run lists: the launch, ``demo``, ``demo etcd``, the context, or the first endpoint."""
        if self.demo:
            return self.launch or ("demo" if self.system == "Confman" else f"demo {self.system}".strip())
        first = min(self.nodes, key=lambda node: (len(node), node), default="")  # port 2379 comes before 22379
        return self.context or first.partition("://")[2]


class NodeSettings(msgspec.Struct, frozen=True, kw_only=True):
    """The settings that local .NET nodes were started with, apart from what is named like a secret."""

    values: dict[str, bool | int | float | None] = {}
    """The numbers and booleans that were in effect, by a name such as ``Audit.Enabled``; None where nodes differed."""
    hash: str = ""
    """Of all their settings files and variables, strings included."""


class Build(msgspec.Struct, frozen=True, kw_only=True):
    """The code that the nodes ran, if all of them were processes on this machine."""

    hashes: tuple[str, ...] = ()
    """A hash of the code's files; several if the nodes ran different builds, and none if that of a node is unknown."""
    complete: bool = False
    """Whether those files are known to hold all of the code. A script may load others."""
    outdated: bool = False
    """Whether files had changed since a node's start, so that they were not what it ran."""
    processes: tuple[str, ...] = ()
    """Identifies the nodes' processes."""
    runtime_hash: str = ""
    """A hash of .NET's ``runtimeconfig.json``, which is part of a build but not of ``hashes``; empty if unknown."""
    settings: NodeSettings | None = None
    """None if not recorded."""


class ManifestMetrics(msgspec.Struct, frozen=True, kw_only=True):
    """The headline metrics of a run; None where the run has no such value. ``rps`` counts only successes."""

    requests: int | None = None
    failed: int | None = None
    rps: float | None = None
    p50_us: int | None = None
    p99_us: int | None = None
    elections: int | None = None
    longest_without_writes_s: float | None = None
    """The longest write downtime."""
    downtime_unfinished: bool = False
    """Whether write downtime still lasted when the run ended, so that the longest is a lower bound."""
    client_stall_s: float | None = None
    """The longest time that a user went without a successful request."""
    lower_bounds: tuple[str, ...] = ()
    """The names of the metrics whose true value may be higher."""
    lost: int | None = None
    """Acknowledged writes that were lost; None if nothing was read back."""
    verdict: str = ""
    """The short label of the main reason for a failure or warning; ``ok`` if the run passed."""
    state: str = ""
    """``passed``, ``failed``, ``marked`` (passed with warnings), ``not judged`` (inconclusive); empty until done."""
    exit_code: int | None = None
    reasons: tuple[str, ...] = ()
    """The short forms of all reasons, most severe first."""
    bottleneck: Bottleneck = Bottleneck.NOT_RECORDED
    """What limited the load, if ``generator-bound`` is among the reasons."""
    violation_counts: tuple[ViolationCount, ...] | msgspec.UnsetType = msgspec.UNSET
    """The data for the labels of the reasons that count violations; unset, and not saved, without such a reason."""

    @property
    def stall(self) -> ClientStall | None:
        """The stall without its users, which the manifest lacks; None if it is negligible and no request failed."""
        if self.client_stall_s is None:
            return None
        stall = ClientStall(self.client_stall_s, 0, "client_stall_s" in self.lower_bounds)
        return None if stall.is_negligible and not self.failed else stall

    def label(self, value: str) -> str:
        """Return the display label of this verdict's state or of one of its reasons."""
        return label_of(value, self.bottleneck, self.violation_counts or ())


class CommandInfo(msgspec.Struct, frozen=True, kw_only=True):
    """What a command found outside its runs, such as keys left behind. It is saved with the command's last run."""

    findings: tuple[Finding, ...] = ()
    verdict: str = ""
    state: str = ""
    exit_code: int | None = None
    bottleneck: Bottleneck = Bottleneck.NOT_RECORDED
    violation_counts: tuple[ViolationCount, ...] | msgspec.UnsetType = msgspec.UNSET
    reasons: tuple[str, ...] = ()
    """The verdict on that run together with these findings, as in `ManifestMetrics`."""


class Manifest(msgspec.Struct, frozen=True, kw_only=True):
    """The description of a saved run. Times are seconds since the epoch unless a name says otherwise."""

    id: str
    kind: RunKind
    started: float
    schema_version: int = SCHEMA_VERSION
    scenario: str = ""
    """The scenario's name with its user count (``write-10u``); for a series or sweep, the base name of its files."""
    of_scenario: str = ""
    """The name under which the scenario is listed and selected, whatever user count it ran with."""
    tier: str = ""
    """The name of the size preset (``--tier``), such as ``small``."""
    label: str = ""
    complete: bool = False
    """False while the run is in progress, or if the program was killed."""
    ended: float | None = None
    stopped_early: bool = False
    users: int | None = None
    rate: float | None = None
    """Requests per second that an open loop was started with; None: closed loop."""
    duration_s: float | None = None
    """The measured duration in seconds. While the run is in progress, the planned one, or None if it has no limit."""
    final_wait_s: float = 0.0
    """The part of ``duration_s`` in which the run only waited for its last responses."""
    count: int | None = None
    """How many requests the run was to send (``--count``); None if it had no such limit."""
    payload_bytes: int | None = None
    workload: str = ""
    """A description of the workload file or preset that the run used; empty if it used none."""
    protocol: str = "http"
    payload_kind: str | None = None
    reads: str | None = None
    """How reads were spread over the nodes (``--reads``); None if the run only writes."""
    writes: str | None = None
    """How writes were routed (``--writes``); None for a read-only run, or if not recorded."""
    routing: str = "healthy"
    keepalive_s: float | None = None
    """``--keepalive`` in seconds; None with the default routing, which has no keepalive."""
    warmup_s: float = 0.0
    workers: int = 0
    """The number of worker processes; 0 if the main process generated the load."""
    entries_before: int | None = None
    """Keys in the cluster before the run."""
    request_timeout_s: float | None = None
    poll_timeout_s: float | None = None
    faults: str = ""
    """The fault schedule in the form of ``--faults``; empty if there was none."""
    objective: str = ""
    """The threshold that a capacity search's rates must meet, such as ``p99 < 50 ms``; empty for any other run."""
    watch: MonitoringInfo | None = None
    """How the cluster was monitored during the run; None if it was not."""
    versions: dict[str, str] = {}
    machine: Machine = Machine()
    cluster: ClusterInfo = ClusterInfo()
    git_commit: str = ""
    """The working directory's commit when the run began, if it is in a repository. The nodes may run other code."""
    git_branch: str = ""
    git_edited: bool | None = None
    """Whether tracked files differed from that commit; None if unknown."""
    build: Build | None = None
    parent: str = ""
    """ID of the series, sweep, experiment or hunt that the run is part of."""
    sample: str = ""
    """In an experiment, the run's side and pair, such as ``B3``; in a hunt, the trial's number and pattern."""
    repeat: int = 1
    """The run's number, from 1, out of the total of ``repeats`` (``--repeat``)."""
    repeats: int = 1
    group: str = ""
    """The ID of the first repeat, which all repeats of a scenario share; empty if the scenario ran once."""
    suite: str = ""
    """The ID that scenarios share if they were started together, as the default ones are; else empty."""
    suite_entries_before: int | None = None
    """Keys in the cluster before the suite's first run."""
    suite_started: float | None = None
    commits_before: int | None = None
    """The most entries that a Confman node had committed since its start, before the seeding for the run or for its
    suite, series or first repeat; None if unknown."""
    warmth: Warmth = Warmth.UNKNOWN
    audit_trail: bool | None = None
    """Whether Confman's audit trail was on; None if unknown."""
    trail_before: TrailSize | None = None
    trail_after: TrailSize | None = None
    """Its size by the snapshots that were logged nearest to the run's start and to its end; None if none was seen."""
    writer_pid: int | None = None
    writer_started: float | None = None
    """The start time of the writing process, to detect a reused PID."""
    writer_identity: str = ""
    """Identifies the writing process even after the wall clock was set, which moves a process's start time."""
    metrics: ManifestMetrics = msgspec.field(default=ManifestMetrics(), name="figures")
    """The run's main metrics and its verdict."""
    watch_reasons: tuple[ExitReason, ...] = ()
    """The reasons of a watch's verdict in full, since a watch has no other file of results."""
    watch_findings: tuple[Finding, ...] = ()
    """The same reasons as data, from which their advice follows. Empty if not recorded."""
    command: CommandInfo | None = None
    """None unless the run is the last of a command that has findings of its own."""
    counting_rules: CountingRules = {}
    """The rules, other than today's, by which the run was counted. They are noted when it is read, and never saved."""

    @property
    def listed_metrics(self) -> ManifestMetrics:
        """The metrics with the verdict that lists show, which counts the command's findings."""
        if self.command is None or self.command.reasons == self.metrics.reasons:
            return self.metrics
        names = ("verdict", "state", "exit_code", "reasons", "bottleneck", "violation_counts")
        fields = {name: getattr(self.command, name) for name in names}
        return msgspec.structs.replace(self.metrics, **fields)

    @property
    def copy_identity(self) -> tuple[str, str, float, int | None]:
        """(kind, scenario, start time, writer's PID), which the run shares only with copies of its folder."""
        return self.kind, self.scenario, self.started, self.writer_pid

    @property
    def shown_name(self) -> str:
        return shown_run_name(self.scenario, self.users or 0, self.rate) or self.kind

    @property
    def leading_stall(self) -> ClientStall | None:
        """The client stall if it is the run's worst number, by the rule of `results.shown_stall.leading_stall`."""
        stall = self.metrics.stall
        if stall is None or self.objective:
            return None
        return stall if stall.outlasts(self.metrics.longest_without_writes_s or 0.0) else None

    @property
    def has_newer_schema(self) -> bool:
        return self.schema_version > SCHEMA_VERSION


def manifest_document(manifest: Manifest) -> dict[str, Any]:
    """Return the content of ``run.json``."""
    document: dict[str, Any] = msgspec.to_builtins(manifest)
    del document["counting_rules"]
    return document


def with_verdict_of(metrics: ManifestMetrics, result: AnyResult) -> ManifestMetrics:
    """Return a copy of ``metrics`` whose verdict fields are set from the verdict on ``result``."""
    return msgspec.structs.replace(metrics, **verdict_fields(verdict_of(result)))


def verdict_fields(verdict: Verdict) -> dict[str, Any]:
    """Return the `ManifestMetrics` fields that store the verdict, by name."""
    return {
        "verdict": str(verdict.main_reason) or "ok",
        "state": str(verdict.state),
        "exit_code": verdict.exit_code,
        "reasons": tuple(dict.fromkeys(str(reason.word) for reason in verdict.reasons)),
        "bottleneck": verdict.bottleneck,
        "violation_counts": verdict.violation_counts or msgspec.UNSET,
    }


def manifest_fields_of(result: ScenarioResult) -> dict[str, Any]:
    """Return the `Manifest` fields that are updated when the run has ended, by name."""
    outcome = result.outcome
    found: dict[str, Any] = {
        "ended": outcome.ended,
        "stopped_early": outcome.stopped_early,
        "duration_s": result.duration_s,
        "final_wait_s": outcome.final_wait_s,
        "entries_before": result.entries_before if result.entries_before >= 0 else None,
        "warmth": result.warmth,
        "metrics": scenario_run_metrics(result),
    }
    if (usage := result.watch) is not None:
        found["watch"] = MonitoringInfo(
            poll_s=usage.pace.poll_s,
            alert_s=usage.pace.poll_alert_s,
            probe_s=usage.pace.probe_s,
            polls=usage.polls,
            probe_writes=usage.probe_writes,
        )
    return found


def scenario_run_metrics(result: ScenarioResult) -> ManifestMetrics:
    listed: dict[str, Any] = {row.listed_as: value for row, value in values_in(result, lambda row: row.listed_as)}
    unfinished = any(outage.is_lower_bound for outage in result.outages)
    return ManifestMetrics(
        **listed,
        downtime_unfinished=unfinished,
        lower_bounds=lower_bounds_in(result),
        **verdict_fields(verdict_of(result)),
    )


def series_run_metrics(series: RunSeries) -> ManifestMetrics:
    """Return the totals over the steps of a series.

    The steps have different loads, so a series has no single throughput or p99. A search has those of its best
    trial. ``lost`` counts only the steps whose read-back was conclusive; without any, it is None and not 0.
    """
    results = series.results
    lost = [count for count in map(lost_writes, results) if count is not None]
    answer = series.answer
    best = None if answer is None else answer.step
    bound_of_answer = ("rps",) if answer is not None and answer.is_lower_bound else ()
    return ManifestMetrics(
        rps=best.rate if best is not None else None,
        p99_us=best.outcome.p99_us if best is not None else None,
        requests=sum(one.outcome.requests for one in results),
        failed=sum(one.outcome.failures for one in results),
        elections=sum(not item.stalled for one in results for item in one.elections),
        longest_without_writes_s=max((item.seconds for one in results for item in one.outages), default=None),
        downtime_unfinished=any(outage.is_lower_bound for result in results for outage in result.outages),
        client_stall_s=max((one.stall.seconds for one in results if one.stall), default=None),
        lower_bounds=(*lower_bounds_in(*results), *bound_of_answer),
        lost=sum(lost) if lost else None,
        **verdict_fields(verdict_of(series)),
    )
