"""The details dialog of one scenario: percentiles, causes of failure, nodes and histogram."""

from dataclasses import replace
from typing import cast

from textual.app import ComposeResult
from textual.containers import Container
from textual.widgets import Static

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import clock_time, count, format_target_rate, milliseconds
from confman_tui.measurement.generator_use import GeneratorUseTotals
from confman_tui.presentation.building.run_pages import scenarios_page
from confman_tui.presentation.page import ResultPage
from confman_tui.presentation.tables import run_tables as tables
from confman_tui.presentation.tables.reply_table import failed_requests_table
from confman_tui.presentation.tables.table import NO_TABLE, Table
from confman_tui.results.timeline.incident_text import generator_bound_text
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.screens.dialog import Box, DialogHost
from confman_tui.tui.screens.result_dialog import Block, closing_blocks, head_block, sections_in, text_block
from confman_tui.tui.screens.result_with_elections import ResultWithElections
from confman_tui.tui.state.rows import Row


class DetailsDialog(ResultWithElections):
    """Shows a scenario's metrics: of the current run so far, or of the last finished run."""

    def __init__(self, row: Row, names: NodeNames, renderer: ChartRenderer, step_name: str = "") -> None:
        super().__init__(renderer, " · ".join(filter(None, (step_name, row.name))))
        self._row = row
        self._names = names

    def compose(self) -> ComposeResult:
        with Box(self._title, self.border_keys, wide=True, id="details-text"):
            yield Static(id="verdict", markup=False)
            yield from self.compose_above_metrics()
            with Container(id="columns"):
                yield Static(id="metrics", markup=False)
                yield Container(Container(id="graphs"), Static(id="rest", markup=False), id="right")

    def compose_above_metrics(self) -> ComposeResult:
        """Yield extra widgets above the metrics. None by default; a saved run's dialog adds its graphs here."""
        yield from ()

    def content_version(self) -> object:
        return self._row.requests, self._row.result, self._row.thresholds

    def update_content(self) -> None:
        result = self._row.result
        if result is None:
            self._show_run_so_far()
            return
        label = f"the {result.name}'s load" if result.is_load_of_rounds else result.shown_name
        self.show_page(
            scenarios_page([replace(result, node_names=result.node_names or self._names.by_url)], labels=[label])
        )

    def show_page(self, page: ResultPage) -> None:
        """Show the head and the wide tables across the dialog, and below them what happened, beside the histogram.
        Unfolded, the other tables follow in the same two columns."""
        page = self.as_shown(page.with_columns_folding())
        wide = [section for section in page.further_sections if section.place == "wide"]
        shown = [section for section in wide if section.brief or section.in_details]
        self.write("verdict", head_block(page, *page.main_sections), *shown)
        columns = sections_in(page, "column")
        middle = (len(columns) + 1) // 2
        self.offer_elections(page.elections)
        self.write("metrics", page.events, *columns[:middle])
        if page.folded_hint:
            self.write("rest")
        else:
            self.write("rest", *columns[middle:], *self.last_blocks(), *closing_blocks(page))
        self.draw(page.graphs[-1:])

    def last_blocks(self) -> list[Block]:
        """Return further tables for the end of the dialog. None by default; a saved run's dialog has its set-up."""
        return []

    def _show_run_so_far(self) -> None:
        row = self._row
        bound = row.generator_bound
        self.write("verdict", text_block((generator_bound_text(bound) if bound is not None else "", "warn")))
        used = GeneratorUseTotals()
        if row.last_sample is not None:
            used.add(row.last_sample, row.generator_sample)
        generator = tables.resource_usage_table(used.summary(), self._names, "Generator, last second")
        has_diagnostics = cast(DialogHost, self.app).is_verbose or bound is not None
        has_operations = row.scenario.workload.keys or row.scenario.workload.name
        self.write(
            "metrics",
            _live_counts_table(row),
            tables.live_operations_table(row.last_sample if has_operations else None),
            tables.thresholds_table([("", threshold) for threshold in row.thresholds]),
            replace(generator, heading=(), rows=[cells[:2] for cells in generator.rows])
            if has_diagnostics
            else NO_TABLE,
        )
        self.write(
            "rest",
            failed_requests_table(row.failure_groups, self._names, clock_time),
            tables.requests_per_node_table(row.requests_per_node, self._names),
            tables.requests_per_member_table(row.requests_per_member),
        )
        self.draw([])


def _live_counts_table(row: Row) -> Table:
    last = row.last_sample if row.rate is not None else None
    return Table.of_pairs(
        "So far",
        ("requests", count(row.requests)),
        ("failed", count(row.failures)),
        ("rate", row.rate and format_target_rate(row.rate)),
        ("queued", last and count(last.not_started)),
        ("max send delay", last and f"{last.schedule_lag_s * 1000:.1f} ms"),
        ("p99 latency", last and f"{milliseconds(last.p99_us)} ms (from when due)"),
        ("uncorrected p99", last and f"{milliseconds(last.uncorrected_p99_us)} ms (from sending)"),
    )
