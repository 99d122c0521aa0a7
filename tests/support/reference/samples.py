"""Every kind of document and CSV file, written by the program's own code, with every optional part present.

The values behind them are built from the model's type annotations, so a new field appears without a change here.
"""

import csv
import dataclasses
import json
import typing
from collections.abc import Iterator, Mapping
from dataclasses import replace
from enum import Enum
from pathlib import Path
from types import NoneType, SimpleNamespace, UnionType
from typing import Any

import msgspec

from confman_tui.checks.client_stall import ClientStall, stall_finding
from confman_tui.checks.observed import unobserved_finding
from confman_tui.checks.registry import checks_of, run_checks
from confman_tui.checks.run_history import RunHistory
from confman_tui.clients.failure_causes import Cause
from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem
from confman_tui.cluster.health.findings.of_cluster import AlarmRaised
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.cluster.states import ClusterView, Fact
from confman_tui.cluster.unobserved import Unobserved
from confman_tui.commands.check import run_check
from confman_tui.commands.compare import comparisons_document
from confman_tui.commands.run_listing import list_runs, run_details_json
from confman_tui.core.errors import ExitReason
from confman_tui.elections.election import Election
from confman_tui.elections.tracking.claims import LeaderClaim
from confman_tui.faults.report import faults_finding
from confman_tui.faults.unsynced_report import unsynced_finding
from confman_tui.features.ab.model import Difference, LogMention, RetakenPair
from confman_tui.features.capacity.trials import Capacity, Trial, TrialOutcome
from confman_tui.features.drill.files import save_drill
from confman_tui.features.drill.result import DrillResult
from confman_tui.features.hunt.files import hunt_document
from confman_tui.features.hunt.model import Hunt, HuntTrial
from confman_tui.features.hunt.result import HuntResult
from confman_tui.features.locustfiles.result import locustfile_finding
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.violation_count import ViolationCount
from confman_tui.history import jepsen
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.stream_records import client_count_marker
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.measurement.generator_use import GAUGES, GeneratorUse, MeanAndMax
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.printing.watch_lines import json_lines_of, summary_json_line
from confman_tui.results.client_findings import client_findings
from confman_tui.results.comparison.model import ComparisonVerdict, MetricComparison, RunComparison
from confman_tui.results.disruptions import Outage
from confman_tui.results.formatting import to_json
from confman_tui.results.manifest import Manifest, manifest_document
from confman_tui.results.model import ScenarioResult
from confman_tui.results.reasons.own_findings import unsaved_file_finding
from confman_tui.results.run_kind import RunKind
from confman_tui.results.timeline.watch_summary import WatchSummary
from confman_tui.results.verdict import verdict_from_reasons
from confman_tui.session import events
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.storage.files.election_files import election_document, outage_document
from confman_tui.storage.files.formats import write_json
from confman_tui.storage.files.health_json import health_document
from confman_tui.storage.files.history_file import truncation_finding
from confman_tui.storage.files.series_files import save_series, series_document
from confman_tui.storage.files.summary import json_document, save_result
from confman_tui.storage.runs.run_store import RunStore, StoredRun
from tests.support import program
from tests.support.compared_runs import manifest as manifest_of_run
from tests.support.compared_runs import result_of_seed
from tests.support.experiments import drifting_pairs, experiment_of, keep_experiment
from tests.support.operations import log_of, put
from tests.support.result_samples import NODES, START, capacity_search, node_metrics, settings_for, sweep, user_series
from tests.support.suite_runs import compare_results

Samples = Iterator[tuple[str, Any]]
"""Pairs of a table's name in the manual, and a document or a CSV file's columns."""

_PLAIN = {bool: True, int: 3, float: START, str: NODES[0], Path: Path("a.csv")}


def full(kind: Any, /, **changes: Any) -> Any:
    """A value of this type with nothing left out: no None, no empty collection, and each enum member as a key."""
    origin, args = typing.get_origin(kind), typing.get_args(kind)
    if kind in _PLAIN:
        return _PLAIN[kind]
    if origin in (typing.Union, UnionType):
        return full(next(arg for arg in args if arg is not NoneType))
    if origin is typing.Literal:
        return args[0]
    if origin is tuple:
        return tuple(full(arg) for arg in args if arg is not ...)
    if isinstance(origin, type) and issubclass(origin, Mapping):
        keys = list(args[0]) if issubclass(args[0], Enum) else [full(args[0])]
        return {key: full(args[1]) for key in keys}
    if issubclass(kind, Enum):
        return next(iter(kind))
    return _full_instance(kind, changes)


def _full_instance(kind: Any, changes: dict[str, Any]) -> Any:
    if kind is HealthFinding:
        kind = AlarmRaised
    if kind is GeneratorUse:
        changes = {"gauges": dict.fromkeys(GAUGES, full(MeanAndMax))}
    if kind is Finding:
        changes = {"metrics": {}}  # they depend on the check: see `_findings`
    if kind is ScenarioResult:
        changes = {"parts": (), **changes}
    hints = typing.get_type_hints(kind)
    is_struct = issubclass(kind, msgspec.Struct)
    names = kind.__struct_fields__ if is_struct else [field.name for field in dataclasses.fields(kind) if field.init]
    return kind(**{name: changes[name] if name in changes else full(hints[name]) for name in names})


def made(folder: Path) -> Samples:
    """Those that need no cluster."""
    folder.mkdir(parents=True)
    for samples in (_results(folder), _saved_runs(folder), _findings(), _check(folder), _watch()):
        for name, document in samples:
            yield name, json.loads(json.dumps(document))


def of_real_runs(home: Path) -> Samples:
    """What the whole program prints and writes on the demo cluster."""
    home.mkdir(parents=True)

    def printed(*arguments: str) -> str:
        done = program.run(arguments, home)
        assert done.returncode == 0, done.stderr
        return done.stdout

    demo = program.HEADLESS_DEMO[: program.HEADLESS_DEMO.index("--headless")]
    status = json.loads(printed("status", *demo, "--json"))
    yield "health", {key: status.pop(key) for key in health_document(full(ClusterHealth))}
    yield "status", {**status, "cluster_id": ""}  # the demo cluster has none
    run = ("--scenario", "mixed-10u", "--duration", "2", "--check-reads", "--json")
    yield "result", json.loads(printed(*program.HEADLESS_DEMO, *run))
    yield from _files(home / "results")
    yield "runs show", json.loads(printed("runs", "show", "latest", "--json"))
    yield "check", json.loads(printed("check", "latest", "--json"))
    for line in printed("export", "latest", "--format", "history").splitlines():
        yield "history line", json.loads(line)
    for line in printed("watch", *demo, "--for", "1s", "--json").splitlines():
        yield from _event(json.loads(line))


def _files(folder: Path) -> Samples:
    for path in sorted(folder.glob("*.csv")):
        kind = path.name.partition("_")[2]
        kind = {"rounds.csv": "drill_rounds.csv"}.get(kind, kind)
        with path.open(encoding="utf-8") as file:
            yield "series.csv" if kind in ("", "users.csv", "capacity.csv") else kind, next(csv.reader(file))
    tables = {"summary": "scenario", "drill": "drill", "users": "series", "capacity": "series", "sweep": "series"}
    for path in sorted(folder.glob("[!.]*.json")):
        document, kind = json.loads(path.read_text(encoding="utf-8")), path.stem.replace("_", "-").split("-")[-1]
        yield ("key registry", document[0]) if kind == "registry" else (tables[kind], document)


def _results(folder: Path) -> Samples:
    settings = replace(settings_for(folder), user_steps=(1,), rate_steps=(1,), payload_steps=(1,), words=("latest",))
    settings = replace(settings, clean_tier="small")
    monitor, found = SimpleNamespace(view=full(ClusterView)), SimpleNamespace(title="etcd")
    cluster = ClusterConnection.summary(SimpleNamespace(nodes=NODES, monitor=monitor, found=found, insecure=True))
    result = full(ScenarioResult, name="write-10u", tier="small")
    result = replace(result, findings=(*result.findings, unsaved_file_finding("the disk is full")))
    result = replace(result, repeats=tuple(replace(result.repeats[0], stopped_early=False) for _ in range(2)))
    save_result(replace(result, parts=(result,)), settings, cluster)
    save_drill(full(DrillResult), folder, "small", cluster)
    trials = (Trial(100, TrialOutcome.SUSTAINED), Trial(200, TrialOutcome.OVERLOADED))
    search = capacity_search({100: 100, 200: 150}, capacity=full(Capacity, trials=trials))
    series = (user_series({1: 100, 10: 900, 50: 1000, 100: 1010}), sweep(), search)
    for one in series:
        save_series(one, settings, cluster)
    yield from _files(folder)
    yield "result", json_document(cluster, "small", [result], ["a problem"], [series_document(one) for one in series])
    metrics = tuple(full(MetricComparison, verdict=verdict) for verdict in ComparisonVerdict)
    yield "compare", comparisons_document([full(RunComparison, metrics=metrics)], ["a problem"])
    timed = result_of_seed(1, node_metrics=(node_metrics(NODES[0], 100, fsync_ms=1, append_ms=1),))
    yield "result", json_document(cluster, "small", [timed])
    compared = compare_results((manifest_of_run("old"), timed), (manifest_of_run("new"), timed))
    yield "compare", comparisons_document([compared])


def _saved_runs(folder: Path) -> Samples:
    yield "manifest", to_json(manifest_document(full(Manifest)))
    reasons = (full(ExitReason),)
    parts = {"differences": Difference, "log_mentions": LogMention, "retaken": RetakenPair}
    more = {name: (full(kind),) for name, kind in parts.items()}
    experiment = experiment_of(
        drifting_pairs(6), reasons={"A1": reasons}, troubles=reasons, fingerprints=("a", "b"), **more
    )
    first, *others = experiment.samples
    first = msgspec.structs.replace(first, violation_counts=(full(ViolationCount),))
    experiment = msgspec.structs.replace(experiment, samples=(first, *others))
    saved = StoredRun(full(Manifest, kind=RunKind.EXPERIMENT), keep_experiment(folder / "ab", experiment))
    yield "runs show", json.loads(run_details_json(saved))
    trial = full(HuntTrial, number=1, why_not_counted="")
    write_json(folder / "ab" / "hunt.json", hunt_document(HuntResult(full(Hunt, format_version=1, trials=(trial,)))))
    yield "runs show", json.loads(run_details_json(StoredRun(full(Manifest, kind=RunKind.HUNT), folder / "ab")))
    yield "runs show", {"elections": [election_document(full(Election))]}
    yield "runs show", {"open_election": election_document(full(Election))}
    yield "runs show", {"outages": [outage_document(full(Outage), NO_NAMES)]}
    damaged = folder / "runs" / "damaged"
    damaged.mkdir(parents=True)
    for name in ("run.json", "small-write-10u_summary.json"):
        (damaged / name).write_text("{")
    store = RunStore(folder)
    listed = json.loads(list_runs(store, replace(settings_for(folder), json=True, scenario_names=())))
    yield "runs", {**listed, "runs": [to_json(manifest_document(full(Manifest)))]}
    for kind, where in (("scenario", damaged), ("scenario", folder), ("drill", folder), ("sweep", folder)):
        manifest = full(
            Manifest, kind=RunKind(kind), tier="small", scenario="write-10u" if kind == "scenario" else kind
        )
        yield "runs show", json.loads(run_details_json(StoredRun(manifest, where)))


def _operation(kind: Kind, at: float, revision: int = 2) -> Operation:
    return Operation(kind, "ns", "key", 1, at, at + 0.1, NODES[0], WriteOutcome.ACKNOWLEDGED, None, 0, revision)


def _findings() -> Samples:
    watches = (_operation(Kind.WATCH_OPEN, 1, 1), _operation(Kind.WATCH_PUT, 2), _operation(Kind.WATCH_EVENT, 2))
    leases = (_operation(Kind.LEASE_GRANT, 1), _operation(Kind.LEASE_RENEW, 2))
    announced = (
        client_count_marker(Kind.WATCH_OPEN, 1, 0, every_event=True),
        client_count_marker(Kind.LEASE_GRANT, 1, 5),
    )
    rivals = [LeaderClaim(node, node, 1, 0, 9) for node in NODES[:2]]
    writes = [put("ns", "other", 1, 1, 2, claim.node) for claim in rivals]
    reads = (_operation(Kind.VALUE_READ, 1), _operation(Kind.MISSED_READ, 1))
    log = log_of(*announced, *watches, *leases, *writes, _operation(Kind.CAS, 1), *reads)
    history = RunHistory(log, ended=9, rival_claims=rivals, checks_values=True)
    found = run_checks(history)
    assert len(found) == len(checks_of(history)), "a check has no operations in this history"
    others = (
        faults_finding([], ["skipped"], [], str),
        unsynced_finding([]),
        stall_finding(ClientStall(1.0, 1)),
        truncation_finding(FindingStatus.WARNING),
        unobserved_finding([full(Unobserved, node="")], 1.0),
    )
    refusals = client_findings([full(RunOutcome, failures_by_cause=dict.fromkeys(Cause, 1))])
    for finding in (*found, *others, *refusals, locustfile_finding(full(RunOutcome))):
        yield "finding", to_json(finding)


def _check(folder: Path) -> Samples:
    path = folder / "history.jsonl"
    lines = ({"process": 1, "type": kind, "f": "write", "value": 1} for kind in ("invoke", "ok"))
    path.write_text("\n".join(map(json.dumps, lines)))
    text, _ = run_check(replace(settings_for(folder), json=True, words=(str(path),)))
    yield "check", json.loads(text)
    for line in jepsen.jepsen_lines([_operation(Kind.CAS, 1)]):
        yield "history line", json.loads(line)


def _watch() -> Samples:
    health, alarm = full(ClusterHealth), full(HealthFinding, problem=Problem.ALARM)
    watched = WatchSummary()
    watched.health.add(health)
    verdict = verdict_from_reasons([full(ExitReason)])
    session = SimpleNamespace(
        watched=watched,
        clock=lambda: START,
        requests_sent=int,
        conclude=int,
        verdict_of_command=verdict,
        open_election=full(events.ElectionMeasured).election,
    )
    news = (
        events.PhaseChanged(events.Phase.FINDING, START, NODES[0], (NODES[0],)),
        events.FactObserved(full(Fact)),
        full(events.ElectionMeasured),
        full(events.NoticeGiven),
        full(events.TimeNotObserved),
        events.HealthChanged(health, raised=(alarm,), cleared=(alarm,)),
    )
    for line in (*(line for event in news for line in json_lines_of(event, START)), summary_json_line(session)):
        yield from _event(line)


def _event(line: dict[str, Any]) -> Samples:
    """An event that carries a whole object has that object's table."""
    common = {"at": line["at"], "event": line["event"]}
    rest = {key: value for key, value in line.items() if key not in common}
    table = {"election": "election", "health": "health"}.get(line["event"])
    if line["event"].startswith("alarm"):
        table, common["alarm"] = "health finding", rest.pop("alarm")
    yield from (("watch", common), (table or "watch", rest))
