"""Kept runs with a whole minute of seconds, an election and latencies, made without a load, for reports."""

import random
from collections import Counter
from dataclasses import replace
from pathlib import Path
from typing import Any

from confman_tui.clients.failure_causes import Cause
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.polling_mode import MonitoringIntervals, MonitoringLoad
from confman_tui.cluster.states import ClusterView, NodeState, NodeView
from confman_tui.elections.election import Election
from confman_tui.history.write_verdict import Verification
from confman_tui.measurement.generator_use import GeneratorUse, MeanAndMax
from confman_tui.measurement.histogram import LatencyCounts, encode, percentiles_us
from confman_tui.measurement.outcome import NodeOutcome
from confman_tui.measurement.sample import SecondSample
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.incident_text import fault_text
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.storage.files.timeline_csv import TimelineWriter
from confman_tui.storage.files.timeline_incidents import election_mark
from confman_tui.storage.runs.run_store import StoredRun
from tests.support import compared_runs
from tests.support.result_samples import NODES, START, outcome, result

HOSTILE = '<script>alert(1)</script>"><img src=x onerror=alert(2)>`|'
"""What a node may send as any text of its own."""
KILL_S = 20.4
"""When the leader is killed, in seconds from the start."""
_LED_S, _WROTE_S, _BACK_S = 2.31, 2.36, 3.4


def the_election() -> Election:
    """The kill of the first node, and the second one's rise."""
    at = START + KILL_S
    return Election(
        origin=at,
        fault=Fault(FaultKind.KILL, NODES[0], at, "drill"),
        old_leader=NODES[0],
        new_leader=NODES[1],
        term_before=6,
        term_after=7,
        rounds=1,
        lost_s=0.02,
        detected_s=0.03,
        term_s=2.1,
        claim_s=2.12,
        serving_s=_LED_S,
        agree_s=2.4,
        first_write_s=_WROTE_S,
        without_writes_s=2.34,
        uncertainty_s=0.05,
        write_uncertainty_s=0.03,
        recover90_s=_BACK_S,
        writes_missed=310.0,
    )


def _view(second: int) -> ClusterView:
    states = (NodeState.LEADER, NodeState.FOLLOWER, NodeState.FOLLOWER)
    leader: str | None = NODES[0]
    term = 6
    if KILL_S - 1 < second < KILL_S + _LED_S - 1:
        states, leader = (NodeState.REFUSED, NodeState.FOLLOWER_OF_DEAD, NodeState.NOT_READY), None
    elif second >= KILL_S:
        back = NodeState.REFUSED if second < 40 else NodeState.FOLLOWER
        states, leader, term = (back, NodeState.LEADER, NodeState.FOLLOWER), NODES[1], 7
    nodes = tuple(NodeView(node, state) for node, state in zip(NODES, states, strict=True))
    return ClusterView(START + second, nodes, leader, term)


def _second(second: int, chance: random.Random, reads: bool) -> tuple[SecondSample, Counter[int]]:
    """What the load met, and the latencies of its requests in µs."""
    silent = 20 < second < 22
    writes = 0 if silent else round((45 if second in (20, 22) else 130) * chance.gauss(1, 0.05))
    read = round(410 * chance.gauss(1, 0.04)) if reads else 0
    slow = 1.0 if second > 1 else 2.4
    took = Counter(round(slow * 2600 * chance.lognormvariate(0, 0.45)) for _ in range(writes))
    took.update(round(slow * 700 * chance.lognormvariate(0, 0.5)) for _ in range(read))
    if second == 22:
        took[480_000] += 3
    ordered = sorted(took.elements())
    held = LatencyCounts()
    held.add(took)
    found = percentiles_us(held, (50.0, 95.0, 99.0))
    failed = {20: {Cause.REFUSED: 31, Cause.RESET: 4}, 21: {Cause.REFUSED: 42}, 22: {Cause.NO_LEADER: 9}}
    sample = SecondSample(
        start=START + second,
        end=START + second + 1,
        users=10,
        reads_ok=read,
        writes_ok=writes,
        failed=failed.get(second, {}),
        p50_us=found[50.0],
        p95_us=found[95.0],
        p99_us=found[99.0],
        max_us=ordered[-1] if ordered else None,
        in_flight=3,
        oldest_in_flight_s=0.01,
        per_node={NODES[0]: writes},
        engine_cpu=0.31,
        hub_lag_s=0.0004,
    )
    return sample, took


def timeline(path: Path, *, seconds: int = 60, reads: bool = False, mark: str = "") -> tuple[Counter[int], int, int]:
    """Write that minute's timeline; gives its latencies, and how many reads and writes succeeded.

    Args:
        path: the file.
        seconds: how many rows.
        reads: whether it reads, too.
        mark: what else a row says.
    """
    chance = random.Random(7)
    writer = TimelineWriter(path, NODES)
    whole: Counter[int] = Counter()
    counts = [0, 0]
    for second in range(seconds):
        sample, took = _second(second, chance, reads)
        whole.update(took)
        counts[0] += sample.reads_ok
        counts[1] += sample.writes_ok
        event = the_election()
        marks = [fault_text(event.fault)] if second == 20 and event.fault is not None else []
        marks += [election_mark(event)] if second == 22 else []
        marks += ["restart 127.0.0.1:6100 (drill)"] if second == 38 else []
        marks += [mark] if mark and second == 5 else []
        writer.append_row(sample, _view(second), marks, has_write_downtime=20 <= second <= 22)
    writer.close()
    return whole, counts[0], counts[1]


def figures(took: Counter[int], reads: int, writes: int, seconds: int = 60, **changes: Any) -> ScenarioResult:
    """The result of such a minute; ``changes`` are those of its outcome."""
    held = LatencyCounts()
    held.add(took)
    percents = (50.0, 90.0, 95.0, 99.0, 99.9, 99.99)
    names = ("p50_us", "p90_us", "p95_us", "p99_us", "p999_us", "p9999_us")
    found = percentiles_us(held, percents)
    encoded = encode(held.histogram())
    by_node = (
        NodeOutcome(NODES[0], reads, writes // 3, 0, 77, p50_us=2_100, p99_us=9_000),
        NodeOutcome(NODES[1], 0, writes - writes // 3, 0, 9, p50_us=2_400, p99_us=9_900),
    )
    totals = outcome(
        ended=START + seconds,
        requests=reads + writes + 86,
        failures=86,
        failures_by_cause={Cause.REFUSED: 73, Cause.RESET: 4, Cause.NO_LEADER: 9},
        error_texts={"refused": 73, "reset: closed unanswered": 4, "503 no leader: No leader available": 9},
        reads_ok=reads,
        writes_ok=writes,
        max_us=held.max_us,
        histogram=encoded,
        write_histogram=encoded if not reads else "",
        read_histogram="",
        by_node=by_node,
        **{name: found[percent] for name, percent in zip(names, percents, strict=True)},
        **changes,
    )
    verified = Verification(
        acknowledged=writes,
        refused=73,
        unknown=13,
        recovered=2,
        checked=writes + 86,
        seconds=1.4,
        nodes_read=3,
        nodes=3,
    )
    gauges = {
        "engine_cpu": MeanAndMax(0.31, 0.44),
        "machine_cpu": MeanAndMax(0.72, 0.9),
        "hub_lag_ms": MeanAndMax(0.4, 3.1),
    }
    base = result(outcome=totals, elections=(the_election(),), verification=verified)
    return replace(
        base,
        duration_s=float(seconds),
        fsync=False,
        generator=GeneratorUse(gauges, {}, {node: MeanAndMax(0.2, 0.4) for node in NODES}),
        watch=MonitoringLoad(MonitoringIntervals(), polls=900, probe_writes=40, alert_s=6.0),
    )


def keep(
    output_dir: Path, id: str, *, seconds: int = 60, reads: bool = False, hostile: bool = False, **changes: Any
) -> StoredRun:
    """Keep such a run; ``changes`` are those of its manifest.

    Args:
        output_dir: the folder of the results.
        id: the run's.
        seconds: its length.
        reads: whether it reads, too.
        hostile: whether each text that a node or a person gives is an attack.
    """
    spare = output_dir / f"{id}.csv"
    output_dir.mkdir(parents=True, exist_ok=True)
    name = "mixed-10u" if reads else "write-10u"
    took, read, wrote = timeline(spare, seconds=seconds, reads=reads, mark=HOSTILE if hostile else "")
    found = replace(figures(took, read, wrote, seconds), name=name)
    if hostile:
        found = _hostile(found)
        changes["label"] = HOSTILE
    run = compared_runs.keep(output_dir, id, found, **{"scenario": name, "of_scenario": name, **changes})
    spare.replace(run.folder / f"small-{name}_timeline.csv")
    return run


def _hostile(held: ScenarioResult) -> ScenarioResult:
    evil = f"http://{HOSTILE}:6100"
    fault = Fault(FaultKind.KILL, evil, START + KILL_S, HOSTILE)
    node = replace(held.outcome.by_node[0], node=evil)
    return replace(
        held,
        note=HOSTILE,
        elections=(replace(the_election(), fault=fault, old_leader=evil, new_leader=evil),),
        outcome=replace(held.outcome, error_texts={HOSTILE: 86}, by_node=(node,), by_member=(node,), invalid=HOSTILE),
        verification=replace(held.verification, note=HOSTILE, lost=1) if held.verification else None,
    )
