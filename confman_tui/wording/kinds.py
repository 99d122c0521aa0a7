"""Finds the class of a saved statement. Every module of the core that defines a kind is imported here."""

# ruff: noqa: F401

from collections.abc import Mapping

from confman_tui.checks import (
    claim,
    client_stall,
    coming_outages,
    crashes,
    data_location,
    downtime,
    end_state,
    failed_requests,
    leaders,
    linearizability,
    missed_keys,
    node_errors,
    observed,
    restarts,
    swaps_counted,
    values,
)
from confman_tui.checks.durability import finding as of_durability
from confman_tui.checks.progress import progress_statements
from confman_tui.checks.reads import finding as of_reads
from confman_tui.faults import statements, unsynced_report
from confman_tui.feature import features
from confman_tui.findings.statement import KINDS, SavedStatement, Statement
from confman_tui.results import client_findings, waiting_users
from confman_tui.results.reasons import after_runs, of_requests, of_runs, stuck_nodes
from confman_tui.results.timeline import between_runs, frequent_elections, long_outages


def all_kinds() -> Mapping[str, type[Statement]]:
    """Return the classes of the core and of every feature, by `Statement.kind`."""
    for feature in features():
        feature.import_statements()
    return KINDS


def read_statement(saved: SavedStatement) -> Statement | None:
    """Return the typed statement; None if it is damaged, or of a kind that only a later version knows."""
    if saved.kind not in KINDS:  # features are imported only for their own kinds
        all_kinds()
    return saved.read()
