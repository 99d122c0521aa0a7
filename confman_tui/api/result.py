"""Typed access to the JSON documents of a command."""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from confman_tui.core.errors import EXIT_OK


class _ByName[T](dict[str, T]):
    """Results by their full name. A short name, as `_short_name` gives it, will do if only one result has it."""

    def __missing__(self, name: str) -> T:
        wanted = "".join(name.split())
        found = [one for full, one in self.items() if wanted in ("".join(full.split()), self._short_name(full))]
        if len(found) != 1:
            raise KeyError(f"{name!r} names {len(found)} results; there are: {', '.join(self) or 'none'}")
        return found[0]

    def _short_name(self, full: str) -> str:
        raise NotImplementedError


class _Requests(_ByName["RequestMetrics"]):
    def _short_name(self, full: str) -> str:
        return "".join(full.split()[1:])


class _Thresholds(_ByName["ThresholdResult"]):
    def _short_name(self, full: str) -> str:
        return "".join(re.sub(r"[<>=!]+[^<>=!]*$", "", full).split())


@dataclass(frozen=True, slots=True)
class Percentiles:
    """Latencies of successful requests in milliseconds; None if no request succeeded."""

    p50_ms: float | None
    p90_ms: float | None
    p95_ms: float | None
    p99_ms: float | None
    p999_ms: float | None
    max_ms: float | None


@dataclass(frozen=True, slots=True)
class LeaderChange:
    """One election during a run."""

    old_leader: str | None
    new_leader: str | None
    cause: str
    """As ``cause`` in the JSON, such as ``injected`` or ``spurious``."""
    write_downtime_s: float | None
    """None if it could not be measured."""
    uncertainty_s: float | None
    """The measurement error (±) of ``write_downtime_s``."""
    client_stall_s: float | None
    """The longest time that a client was blocked by the election; None if unknown."""
    explanation: str = ""
    """What started the election and where the time went, as text for people."""
    causes: tuple[str, ...] = ()
    """As ``diagnosis.causes`` in the JSON: every cause that the evidence allows, such as ``slow_disk``."""


@dataclass(frozen=True, slots=True)
class CheckResult:
    """The finding of one check, such as ``durability``."""

    check: str
    status: str
    """As ``status`` of a finding in the JSON, such as ``passed``, ``warning`` or ``failed``."""
    summary: str
    metrics: dict[str, Any]


@dataclass(frozen=True, slots=True)
class RequestMetrics:
    """The requests of one operation, such as ``put``, or of one name in a locustfile, such as ``GET browse``."""

    requests: int
    """Including the failed ones."""
    failures: int
    throughput: float
    """Successful requests per second."""
    p50_ms: float | None
    p95_ms: float | None
    p99_ms: float | None
    p999_ms: float | None
    max_ms: float | None


@dataclass(frozen=True, slots=True)
class ThresholdResult:
    expression: str
    passed: bool
    """False also if there was nothing to measure."""
    value: float | None
    limit: float
    unit: str
    """Of ``value`` and ``limit``, as in the JSON: ``us``, ``s``, ``share``, ``per_s`` or ``count``."""
    why: str
    """Why there is no value, or a remark on it."""


@dataclass(frozen=True, slots=True)
class RunMetrics:
    """What one run measured: a scenario, the load of a drill, or a step of a series or capacity search."""

    name: str
    run_id: str | None
    """The ID of the saved run, for ``compare`` and ``report``."""
    requests: int
    failures: int
    throughput: float
    """Successful requests per second."""
    percentiles: Percentiles
    elections: tuple[LeaderChange, ...]
    findings: tuple[CheckResult, ...]
    requests_by_name: Mapping[str, RequestMetrics] = field(default_factory=dict, hash=False)
    thresholds: Mapping[str, ThresholdResult] = field(default_factory=dict, hash=False)


@dataclass(frozen=True, slots=True)
class Result:
    """The outcome of a command, whether it passed or failed."""

    exit_code: int
    """What the command line would exit with."""
    summary: str
    """What the command line would print, followed by the reasons for an exit code other than 0."""
    json: dict[str, Any] = field(repr=False)
    """What the command line would print with ``--json``."""
    runs: tuple[RunMetrics, ...] = field(repr=False)
    log: tuple[str, ...] = field(repr=False)
    """The lines that the command line would print on standard error."""

    @property
    def passed(self) -> bool:
        """Whether the exit code is 0, which includes "passed with warnings"."""
        return self.exit_code == EXIT_OK

    @property
    def throughput(self) -> float:
        """Successful requests per second; raises ValueError unless there was exactly one run."""
        return self._only_run().throughput

    @property
    def percentiles(self) -> Percentiles:
        """The run's latencies; raises ValueError unless there was exactly one run."""
        return self._only_run().percentiles

    @property
    def requests(self) -> Mapping[str, RequestMetrics]:
        """The run's requests by operation (``put``) or by a locustfile's name (``GET browse``, or just ``browse``);
        raises ValueError unless there was exactly one run."""
        return self._only_run().requests_by_name

    @property
    def thresholds(self) -> Mapping[str, ThresholdResult]:
        """The thresholds by expression (``write.p(99)<50ms``, or just ``write.p(99)``). Of several runs, each is that
        of the first run in which it failed, or else of the last."""
        found = _Thresholds()
        of_runs = (one for run in self.runs for one in run.thresholds.values())
        for one in (*of_runs, *_thresholds_of(self.json.get("thresholds")).values()):
            if found.get(one.expression, one).passed or one.expression not in found:
                found[one.expression] = one
        return found

    @property
    def capacity(self) -> float | None:
        """The highest sustained requests per second of a capacity search; None if no rate was sustained."""
        return self.json.get("capacity_rps")

    @property
    def verdict(self) -> str | None:
        """An experiment's answer on B against A, such as ``worse`` or ``no difference shown``; None for other runs."""
        return self.json["verdict"] if "planned_pairs" in self.json else None

    @property
    def reproduce(self) -> list[str] | None:
        """The arguments of the command that repeats a hunt's violation; None without one, and for other commands."""
        return self.json["reproduce"] if "planned_patterns" in self.json else None

    @property
    def violations(self) -> dict[str, list[str]]:
        """Each kind of violation that a hunt has seen, with the arguments of its command; empty for other commands."""
        return {seen["kind"]: seen["reproduce"] for seen in self.json.get("violations", ())}

    @property
    def elections(self) -> tuple[LeaderChange, ...]:
        """The elections of all runs, in order."""
        return tuple(election for run in self.runs for election in run.elections)

    @property
    def findings(self) -> tuple[CheckResult, ...]:
        """The findings of all runs, in order. For `Cluster.status`, the findings are in `json` instead."""
        return tuple(finding for run in self.runs for finding in run.findings)

    def _only_run(self) -> RunMetrics:
        if len(self.runs) != 1:
            raise ValueError(f"this result has {len(self.runs)} runs, not one: read the metrics of each in .runs")
        return self.runs[0]


def run_metrics(scenario: dict[str, Any]) -> RunMetrics:
    latencies_us = (scenario[f"{name}_us"] for name in ("p50", "p90", "p95", "p99", "p999", "max"))
    finding_fields = ("check", "status", "summary", "metrics")
    return RunMetrics(
        scenario["name"],
        scenario["run_id"],
        scenario["requests"],
        scenario["failures"],
        scenario["rps"],
        Percentiles(*(None if latency is None else latency / 1000 for latency in latencies_us)),
        tuple(map(_leader_change_of, scenario["elections"])),
        tuple(CheckResult(*(finding[name] for name in finding_fields)) for finding in scenario["findings"]),
        _requests_of(scenario),
        _thresholds_of(scenario["thresholds"]),
    )


def _leader_change_of(election: dict[str, Any]) -> LeaderChange:
    downtime_fields = ("without_writes_s", "write_uncertainty_s")
    fields = ("old_leader", "new_leader", "cause", *downtime_fields, "client_stall_s", "explanation")
    change = LeaderChange(*(election[name] for name in fields))
    return replace(change, causes=tuple((election.get("diagnosis") or {}).get("causes", ())))


def _requests_of(scenario: dict[str, Any]) -> _Requests:
    rows = {row["name"]: row for row in scenario["named_requests"]} or scenario["operations"]
    found = _Requests()
    for name, row in rows.items():
        latencies_us = (row[f"{which}_us"] for which in ("p50", "p95", "p99", "p999", "max"))
        latencies_ms = (None if latency is None else latency / 1000 for latency in latencies_us)
        found[name] = RequestMetrics(row["requests"], row["failures"], row["rps"], *latencies_ms)
    return found


def _thresholds_of(rows: Iterable[dict[str, Any]] | None) -> _Thresholds:
    return _Thresholds(
        (
            row["expression"],
            ThresholdResult(
                row["expression"], row["state"] == "held", row["value"], row["limit"], row["unit"], row["why"] or ""
            ),
        )
        for row in rows or ()
    )
