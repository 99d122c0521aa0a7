"""Renders a report as short, escaped Markdown without charts, for a CI job summary such as GitHub's."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui import __version__
from confman_tui.presentation.reports.comparison import ComparisonReport
from confman_tui.presentation.reports.model import RunReport
from confman_tui.presentation.tables.findings import evidence_table, findings_table
from confman_tui.presentation.tables.model import Tone, as_markdown, escape_markdown

MAX_BYTES = 64 * 1024 - 512
"""The size at which the rendered report is cut off."""
_MAX_TABLE_ROWS_TO_TRY = (60, 20, 8, 3)
"""Tried in turn until the report fits in `MAX_BYTES`."""
_EMOJI: dict[Tone, str] = {"good": "✅ ", "bad": "❌ ", "warn": "⚠️ ", "plain": ""}


def render_markdown(reports: Sequence[RunReport], comparison: ComparisonReport | None = None) -> str:
    """Render the runs' reports and their comparison within `MAX_BYTES`, cutting long tables."""
    text = ""
    for rows in _MAX_TABLE_ROWS_TO_TRY:
        parts = [_comparison_section(comparison, rows)] if comparison else []
        parts += [_run_section(report, rows) for report in reports]
        parts.append(f"<sub>confman-tui {escape_markdown(__version__)}</sub>")
        text = "\n\n".join(part for part in parts if part) + "\n"
        if len(text.encode()) <= MAX_BYTES:
            return text
    cut = text.encode()[:MAX_BYTES].decode(errors="ignore").rpartition("\n")[0]
    return f"{cut}\n\nThe rest does not fit: `--format html` has it.\n"


def _comparison_section(report: ComparisonReport, max_rows: int) -> str:
    blocks = [f"## {escape_markdown(report.title)}", f"**{_EMOJI[report.tone]}{report.verdict}**"]
    blocks += [
        *map(escape_markdown, report.summaries),
        *(f"> ⚠️ {escape_markdown(text)}" for text in report.warnings[:max_rows]),
    ]
    tables = [*(table for differed, metrics, _ in report.parts for table in (differed, metrics)), report.runs]
    return "\n\n".join([*blocks, *(as_markdown(table.first(max_rows)) for table in tables if table)])


def _run_section(report: RunReport, max_rows: int) -> str:
    label = f" ({escape_markdown(report.label)})" if report.label else ""
    about = " · ".join(escape_markdown(words) for words in (*report.about, report.id) if words)
    blocks = [
        f"## {escape_markdown(report.name)}{label}",
        f"**{_EMOJI[report.tone]}{escape_markdown(report.headline)}**",
        about,
    ]
    if report.facts:
        cells = [
            (
                fact.name,
                f"{_EMOJI[fact.tone]}**{escape_markdown(f'{fact.value} {fact.unit}'.strip())}**",
                escape_markdown(fact.about),
            )
            for fact in report.facts
        ]
        blocks.append("\n".join(["| | | |", "|---|--:|---|", *(f"| {a} | {b} | {c} |" for a, b, c in cells)]))
    blocks += [f"> ⚠️ {escape_markdown(text)}" for text in report.warnings[:max_rows]]
    checks = (findings_table(report.findings), *map(evidence_table, report.findings))
    shown = (*checks, report.thresholds, *report.wide_tables, *report.tables)
    blocks += [as_markdown(table.first(max_rows)) for table in shown if table]
    if report.limits:
        lines = "\n".join(f"- {escape_markdown(text)}" for text in report.limits[:max_rows])
        blocks.append(f"### Caveats\n\n{lines}")
    if report.small_tables:
        inside = "\n\n".join(as_markdown(table.first(max_rows)) for table in report.small_tables)
        blocks.append(f"<details><summary>How it was measured</summary>\n\n{inside}\n\n</details>")
    return "\n\n".join(blocks)
