"""The list of a run's parts, and the part that checks reads.

The progress check is no part: it goes on after the history is closed, and decides how long the nodes get to recover.
"""

from collections.abc import Sequence
from functools import partial
from typing import override

from confman_tui.checks.reads.finding import check_reads, read_promise
from confman_tui.checks.run_history import RunHistory
from confman_tui.feature import features
from confman_tui.findings.finding import Finding
from confman_tui.session.run_part import BackgroundPart, RunPart
from confman_tui.session.running.read_back.canaries import write_canaries
from confman_tui.session.running.warmup import reassess_after_warmup, recount_keys_after_warmup
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.session import Session


def parts_of(session: Session, run: ScenarioRun) -> list[RunPart]:
    """Return the run's parts, in the order of their findings. Raises UsageError if one is impossible."""
    cluster = session.cluster
    parts: list[RunPart] = []
    for feature in features():
        parts += feature.run_parts(session, run)
    return [
        *parts,
        _ReadCheckPart(session, run),
        BackgroundPart("canaries", partial(write_canaries, cluster, run, session.clock)),
        BackgroundPart("key count", partial(recount_keys_after_warmup, cluster, run)),
        BackgroundPart("warmth", partial(reassess_after_warmup, cluster, run)),
    ]


class _ReadCheckPart(RunPart):
    """Has the cluster's `ReadCheck` write and read registers during the run, and checks that history afterwards."""

    def __init__(self, session: Session, run: ScenarioRun) -> None:
        self._session = session
        self._run = run
        self._check = session.cluster.read_check
        self._has_run = False

    @override
    def start(self) -> None:
        self._check.begin(by_default=self._run.purpose.checks_reads)

    @override
    async def stop(self) -> None:
        self._has_run = await self._check.stop()

    @override
    async def findings(self, history: RunHistory) -> Sequence[Finding]:
        if not self._has_run:
            return ()
        session = self._session
        cluster = session.cluster
        promise = read_promise(cluster.system.facts, cluster.found.access.consistency, demo=cluster.is_imitation)
        is_strict = session.settings.check_reads == "strict"
        verdict, finding = await session.final_checks.compute(check_reads, history, strict=is_strict, promise=promise)
        self._run.reads_verdict = verdict
        return (finding,)

    @override
    def close(self) -> None:
        self._check.abort()
