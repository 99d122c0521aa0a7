"""Finds out whether a run's claim on its tier lasted, which decides whether missing keys are the cluster's fault."""

from collections.abc import Sequence
from contextlib import suppress

from confman_tui.checks.claim import (
    CHECK,
    ClaimUndecided,
    claim_finding,
    is_accusation,
    missed_claim_finding,
    read_claim_back,
    were_keys_removed,
)
from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.core.errors import EXIT_DATA_LOSS
from confman_tui.findings.finding import Finding, worst_of_each
from confman_tui.findings.statement import Statement
from confman_tui.session.running.read_back.sources import RunReadBack
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.workloads.data.lease import MAX_CLAIM_BYTES, ClaimRemoval


class ClaimCheck:
    def __init__(self, session: Session, run: ScenarioRun, started: float, read_back: RunReadBack) -> None:
        self._dataset = session.cluster.dataset
        self._checks_stopped = session.final_checks.stopped
        self._run = run
        self._started = started
        self._read_back = read_back
        self._decided: dict[ClaimRemoval, Statement] = {}

    async def excuses(self, findings: Sequence[Finding]) -> bool:
        """Add a finding to the run if its claim has disappeared, and return whether somebody else removed its keys.
        If one of the new ``findings`` accuses the cluster, the claim is read once more."""
        run = self._run
        is_loss_reported = any(
            finding.exit_code == EXIT_DATA_LOSS and finding.check != CHECK for finding in (*run.findings, *findings)
        )
        claim = self._dataset.claim
        if claim.is_held and any(finding.exit_code == EXIT_DATA_LOSS or is_accusation(finding) for finding in findings):
            with suppress(StoppedError):  # at the program's end, a wait for a leader would cost the run its result
                await unless_stopped(claim.lease.check(), self._checks_stopped)
        removals = await claim.removals_since(self._started)
        found = [
            claim_finding(str(removal.taken_by or ""), is_marked=removal.is_marked, has_expired=removal.has_expired)
            for removal in removals
            if removal.is_explained
        ]
        if not found:  # otherwise a claim that was missed earlier has been removed too, and can't be decided
            for removal in removals:
                if statement := self._decided.get(removal) or await self._decide(removal):
                    self._decided[removal] = statement
                    found.append(missed_claim_finding(statement, is_loss_reported=is_loss_reported))
        run.findings[:] = [*worst_of_each(found), *(finding for finding in run.findings if finding.check != CHECK)]
        return were_keys_removed(run.findings)

    async def _decide(self, removal: ClaimRemoval) -> Statement | None:
        if removal.write is None:
            return ClaimUndecided()
        await self._read_back.begin("the run's claim")
        reader = self._read_back.node_reader(MAX_CLAIM_BYTES)
        statement = await read_claim_back(reader, removal.write, self._read_back.sources.node_count)
        if statement is None:
            self._dataset.claim.note_found(removal)
        return statement
