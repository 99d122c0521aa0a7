"""The details dialog of one scenario: percentiles, causes of failure, nodes and histogram."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from functools import partial

from textual.app import ComposeResult
from textual.containers import Container
from textual.widgets import Static

from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.load.metrics.generator_use import GeneratorUseTotals
from confman_tui.presentation.graphs.of_latency import histogram_graph
from confman_tui.presentation.overview.building import Overview, scenarios_overview
from confman_tui.presentation.overview.member_names import overview_with_member_names
from confman_tui.presentation.overview.warning_lines import checks_table
from confman_tui.presentation.tables import run_tables as tables
from confman_tui.presentation.tables.election_text import incidents_table
from confman_tui.presentation.tables.model import Table
from confman_tui.presentation.tables.result_notes import comparison_line, generator_bound_line, generator_limit_note
from confman_tui.presentation.tables.run_tables import live_operations_table, operations_table
from confman_tui.results.formatting import count, format_target_rate, milliseconds
from confman_tui.results.latencies import Latencies
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.run_timeline import incidents_of
from confman_tui.tui.charts.renderer_client import ChartRenderer
from confman_tui.tui.election_card import card_lines
from confman_tui.tui.node_names import name_of
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.findings import evidence_blocks
from confman_tui.tui.screens.result_dialog import Block, ResultDialog, overview_block, text_block
from confman_tui.tui.state.rows import Row


class DetailsDialog(ResultDialog):
    """Shows a scenario's metrics: of the current run so far, or of the last finished run."""

    def __init__(self, row: Row, names: Mapping[str, str], renderer: ChartRenderer) -> None:
        super().__init__(renderer)
        self._row = row
        self._names = names

    def compose(self) -> ComposeResult:
        with Box(self._row.scenario.name, self.border_keys, wide=True, id="details-text"):
            yield Static(id="verdict", markup=False)
            yield from self.compose_above_metrics()
            with Container(id="columns"):
                yield Static(id="figures", markup=False)
                yield Container(Container(id="graphs"), Static(id="rest", markup=False), id="right")

    def compose_above_metrics(self) -> ComposeResult:
        """Yield extra widgets above the metrics. None by default; a saved run's dialog adds its graphs here."""
        yield from ()

    def content_version(self) -> object:
        """Return the request count, result and thresholds. The dialog is redrawn whenever this value changes."""
        return self._row.requests, self._row.result, self._row.thresholds

    def update_content(self) -> None:
        result, bound = self._row.result, self._row.generator_bound
        if result is not None:
            overview = self._overview(result)
            self.write("verdict", overview_block(overview), *evidence_blocks(overview.findings))
        else:
            limit = generator_bound_line(self._row.scenario.name, bound) if bound is not None else ""
            self.write("verdict", text_block((limit, "warn")))
        left, right = self.columns()
        self.write("figures", *left)
        self.write("rest", *right)
        self.draw([histogram_graph([Latencies.decode(result.outcome.histogram, "bar")])] if result else [])

    def _overview(self, result: ScenarioResult) -> Overview:
        return overview_with_member_names(scenarios_overview([result]), self._names)

    def columns(self) -> tuple[list[Block], list[Block]]:
        """Return the tables and text blocks of the dialog's (left, right) columns."""
        row, result, name = self._row, self._row.result, partial(name_of, names=self._names)
        thresholds = tables.thresholds_table([("", one) for one in row.thresholds])
        if result is None:
            used = GeneratorUseTotals()
            if row.last_sample is not None:
                used.add(row.last_sample, row.generator_sample)
            generator = tables.resource_usage_table(used.summary(), name, "Generator, last second")
            generator = replace(generator, heading=(), rows=[one[:2] for one in generator.rows])
            failed = tables.failures_table(row.failures_by_cause, row.error_texts, row.requests)
            operations = live_operations_table(
                row.last_sample if row.scenario.workload.keys or row.scenario.workload.name else None
            )
            return [_live_counts_table(row), operations, thresholds, generator], [
                failed,
                tables.requests_per_node_table(row.requests_per_node, name),
                tables.requests_per_member_table(row.requests_per_member),
            ]
        outcome = result.outcome
        left: list[Block] = [tables.repeat_statistics_table(result), operations_table(result), thresholds]
        left += [
            tables.latency_table(result),
            tables.run_overview_table(result),
            tables.warmup_comparison_table(result),
        ]
        left += [text_block((comparison_line(result), "plain")), tables.verification_table(result.verification, name)]
        return left, [
            # the durability check has a table of its own
            checks_table([one for one in self._overview(result).findings if one.check != DURABILITY]),
            tables.failures_table(outcome.failures_by_cause, outcome.error_texts, outcome.requests),
            tables.node_requests_table(result, name),
            tables.member_requests_table(result),
            incidents_table(incidents_of(result, name), outcome.started),
            *(partial(card_lines, election, self._names) for election in result.elections),
            tables.resource_usage_table(result.generator, name),
            text_block((generator_limit_note(result), "plain")),
            Table.of_pairs("Files", *(("", file) for file in result.files), notes=result.remarks),
        ]


def _live_counts_table(row: Row) -> Table:
    last = row.last_sample if row.rate is not None else None
    return Table.of_pairs(
        "So far",
        ("requests", count(row.requests)),
        ("failed", count(row.failures)),
        ("rate", row.rate and format_target_rate(row.rate)),
        ("queued", last and count(last.not_started)),
        ("max send delay", last and f"{last.schedule_lag_s * 1000:.1f} ms"),
        ("p99 from due", last and f"{milliseconds(last.p99_us)} ms (corrected)"),
        ("p99 reply time", last and f"{milliseconds(last.uncorrected_p99_us)} ms (uncorrected)"),
    )
