"""Turns the settings and a scenario into a `RunPlan`, and estimates how much that run will write."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace

from confman_tui.checks.reads.finding import read_promise
from confman_tui.clients.bounds import transfer_time_s
from confman_tui.clients.tls import TlsOptions
from confman_tui.feature import features
from confman_tui.measurement.open_loop_users import default_open_loop_users
from confman_tui.measurement.plan import RunPlan
from confman_tui.results.model import SeriesKind
from confman_tui.results.thresholds.grammar import Threshold
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.run_purpose import MEASURING_LOAD, RunPurpose
from confman_tui.session.running.fault_plan import planned_duration_s
from confman_tui.session.running.load_source import load_source_of
from confman_tui.session.running.seeded_keys import value_check_mode
from confman_tui.session.saving.quota_guard import MAX_STOP_DELAY_S
from confman_tui.session.session import Session
from confman_tui.settings import Settings
from confman_tui.settings.scenarios import ReadRouting, Routing, Scenario

_MAX_WRITES_PER_USER_PER_S = 200
_MAX_BYTES_PER_S = 100 * 1024**2
"""Throughput that hardly any cluster exceeds, used to estimate how much a run will write."""


@dataclass(frozen=True)
class SeriesStep:
    """The settings of one step of a series (runs of a scenario with varying users, rate, payload or key count).
    ``users``, ``payload_bytes``, ``rate`` and ``warmup_s`` are None if the usual value applies."""

    label: str
    """For example ``step 3 of 4``."""
    stem: str
    """The base name of the step's files, without the tier prefix."""
    duration_s: float | None
    """None if only the count ends the step."""
    users: int | None = None
    payload_bytes: int | None = None
    prepare: Callable[[], Awaitable[None]] | None = None
    """Prepares the data before each of the step's runs."""
    faults: bool = True
    """Whether ``--faults`` applies to the step."""
    rate: float | None = None
    warmup_s: float | None = None
    objective: tuple[Threshold, ...] = ()
    """For a capacity search's trial, which is never repeated: the thresholds that replace the configured ones."""
    kind: SeriesKind | None = None
    planned_steps: int | None = None
    """The runs of the whole series, without their repeats; None in a capacity search."""
    search: Settings | None = None
    """For a trial: the settings of the command that repeats its whole search."""
    may_overload: bool = False
    """Whether the step is there to find the cluster's limit, so that its failed requests don't fail it."""
    purpose: RunPurpose = MEASURING_LOAD


def effective_settings(session: Session) -> Settings:
    """Return the settings with the tier, demo flag and request timeout that are actually in use."""
    cluster = session.cluster
    return replace(
        session.settings,
        tier=cluster.dataset.tier.name,
        demo=cluster.local_cluster is not None,
        request_timeout_s=cluster.request_timeout_s,
    )


def _routing(settings: Settings, scenario: Scenario) -> Routing:
    """Return ``--routing`` if given, else the workload's routing, else ``healthy``. The workload's routing is ignored
    if ``--reads`` or ``--writes`` selects nodes, because those options need ``healthy`` routing."""
    directed = {settings.reads, settings.writes} - {ReadRouting.ALL, None}
    return Routing(settings.routing or (None if directed else scenario.workload.routing) or Routing.HEALTHY)


def _read_routing(session: Session) -> ReadRouting:
    """Return ``--reads``; by default only the leader of a store whose followers serve nothing."""
    reads = ReadRouting(session.settings.reads)
    return ReadRouting.LEADER if reads is ReadRouting.ALL and session.cluster.system.facts.leader_only else reads


def _with_step(settings: Settings, step: SeriesStep) -> Settings:
    return replace(
        settings,
        users=step.users,
        payload_bytes=step.payload_bytes or settings.payload_bytes,
        rate=settings.rate if step.rate is None else step.rate,
        warmup_s=step.warmup_s or settings.warmup_s,
        count=settings.count if step.search is None else None,
    )


def connections_beside_load(plan: RunPlan) -> int:
    """Return how many connections the run's parts open to one node at most."""
    return sum(feature.connections_per_node(plan) for feature in features())


def _users_for_rate(cluster: ClusterConnection, plan: RunPlan, rate: float) -> int:
    """Return as many users as an open loop's rate needs, and the nodes' limit of connections allows."""
    users = default_open_loop_users(rate, plan.users, plan.request_timeout_s)
    if cluster.connection_limit is None:
        return users
    return min(users, cluster.connection_limit.safe_users(plan.request_timeout_s, connections_beside_load(plan)))


def plan_for(session: Session, scenario: Scenario, step: SeriesStep | None = None) -> RunPlan:
    """Plan one run. A step's values take precedence over the settings, and those over the scenario's."""
    settings = session.settings if step is None else _with_step(session.settings, step)
    dataset = session.cluster.dataset
    payload_bytes = max(scenario.workload.size_weights(settings.payload_bytes))
    rate = settings.rate
    if rate is None and not settings.user_steps:
        rate = scenario.rate
    timeout_s = session.cluster.request_timeout_s
    if settings.request_timeout_s is None:
        # large values take their time: 50 MB took a real cluster up to 7 s
        timeout_s += int(transfer_time_s(max(payload_bytes, dataset.seeded_value_bytes)))
    parameters = settings.run_parameters()
    parameters |= {
        "users": settings.users or scenario.users,
        "duration_s": planned_duration_s(settings, scenario.duration_s) if step is None else step.duration_s,
        "payload_bytes": payload_bytes,
        "rate": rate,
        "routing": _routing(settings, scenario),
        "reads": _read_routing(session),
    }
    access = replace(session.cluster.found.access_for(scenario.workload), account=session.cluster.client.account)
    check_values = value_check_mode(session, scenario.workload)
    are_reads_linearizable, _ = read_promise(session.cluster.system.facts, access.consistency)
    plan = RunPlan(
        **parameters,
        scenario=scenario.name,
        target=scenario.target,
        workload=scenario.workload,
        namespaces=dataset.namespaces,
        keys=dataset.keys,
        api_key=session.cluster.api_key,
        access=access,
        workers=max(settings.workers + settings.expect_workers, load_source_of(scenario.workload).min_workers),
        request_timeout_s=timeout_s,
        full_history=settings.full_history,
        seeded_bytes=dataset.seeded_value_bytes,
        tls=TlsOptions.of(settings),
        check_values=check_values,
        checks_missed_keys=check_values != "off" and bool(are_reads_linearizable),
    )
    if rate is None or settings.users:
        return plan
    return replace(plan, users=_users_for_rate(session.cluster, plan, rate))


def max_write_rate(plan: RunPlan) -> float:
    """Estimate how many writes per second a run makes at most."""
    fastest = min(
        plan.users * _MAX_WRITES_PER_USER_PER_S, _MAX_BYTES_PER_S / plan.workload.mean_value_bytes(plan.payload_bytes)
    )
    return plan.write_share * (_paced_rate(plan) or fastest)


def _paced_rate(plan: RunPlan) -> float:
    """Return the requests per second that the run's rate or think time allows; 0 if it has neither."""
    pause_s = sum(plan.wait_s) / 2
    return plan.rate or (plan.users / pause_s if pause_s else 0.0)


def planned_writes(plan: RunPlan) -> float:
    """Estimate how many writes a run makes at most, from its count, rate or think time. Without them its speed is
    unknown, so count only the writes that it could make at full speed between being told to stop and stopping."""
    if _paced_rate(plan):
        return max_writes(plan, MAX_STOP_DELAY_S)
    if plan.count is not None and plan.duration_s is None:
        return plan.write_share * plan.count
    return max_writes(replace(plan, warmup_s=0.0, duration_s=MAX_STOP_DELAY_S), MAX_STOP_DELAY_S)


def has_known_writes(plan: RunPlan) -> bool:
    """Return whether `planned_writes` is all that the run can write."""
    if not plan.workload.has_known_requests:
        return False
    if plan.duration_s is None:
        return plan.count is not None
    return bool(_paced_rate(plan))


def max_writes(plan: RunPlan, open_ended_s: float) -> float:
    """Estimate a run's writes at its highest rate. One with neither duration nor count lasts ``open_ended_s``."""
    rate = max_write_rate(plan)
    if plan.count is None:
        in_window = rate * (plan.duration_s or open_ended_s)
    elif plan.duration_s is None:
        in_window = plan.write_share * plan.count
    else:
        in_window = min(plan.write_share * plan.count, rate * plan.duration_s)
    return rate * plan.warmup_s + in_window
