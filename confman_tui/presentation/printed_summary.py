"""What a headless command prints."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, NamedTuple

from confman_tui.presentation.tables.terminal import Terminal

if TYPE_CHECKING:
    from confman_tui.presentation.page import ResultPage, Table
    from confman_tui.results.model import ScenarioResult

MAX_LINES = 24
"""The height of a terminal, which the default summary of a result without a failure fits."""
_LATEST_ROWS = 5
"""The runs of a default suite."""


class CommandOutput(NamedTuple):
    """A headless command's result. ``document`` builds its JSON and ``summary`` its text, both on demand."""

    document: Callable[[], dict[str, Any]]
    summary: Callable[[], str]
    runs: Sequence[ScenarioResult] = ()
    on_terminal: Callable[[Terminal], str] | None = None
    """Builds the text for a terminal, if that differs from ``summary``."""

    @classmethod
    def of_pages(
        cls,
        document: Callable[[], dict[str, Any]],
        pages: Callable[[], Sequence[ResultPage]],
        runs: Sequence[ScenarioResult] = (),
        *,
        verbose: bool = False,
        comparison: Callable[[], ResultPage | None] = lambda: None,
    ) -> CommandOutput:
        """Only a terminal gets the ``comparison`` with the previous suite: scripts expect each scenario's row once."""

        def text(terminal: Terminal | None = None) -> str:
            shown = pages()
            summary = _render(shown, terminal) if verbose else brief_text(shown, "--verbose", terminal)
            if terminal is None or not shown or (compared := comparison()) is None:
                return summary
            return "\n\n".join((summary, _render([compared], terminal)))

        return cls(document, text, runs, text)


def brief_text(pages: Sequence[ResultPage], details_in: str, terminal: Terminal | None) -> str:
    """Render the pages without details, which are in ``details_in``, and with fewer rows where that makes one fit."""
    texts = []
    for whole in pages:
        page = whole.brief(details_in)
        has_failed = any(warning.is_failure for warning in page.warnings)
        text = _render([page], terminal)
        while len(text.splitlines()) > MAX_LINES and not has_failed and (shorter := page.shortened(details_in)):
            page = shorter
            text = _render([page], terminal)
        texts.append(text)
    return "\n\n".join(texts)


def session_text(page: ResultPage, details_in: str, terminal: Terminal, comparison: ResultPage | None = None) -> str:
    """Render a session's page, cut to fit a screen, and below it the ``comparison`` of its last suite."""
    brief = page.brief(details_in)
    below = [] if comparison is None else [comparison]
    spare_lines = MAX_LINES - len(_render([brief, *below], terminal).splitlines())
    if spare_lines < 0 and brief.sections:
        (runs,) = brief.sections
        table = _without_early_rows(runs.table, 1 - spare_lines)  # a line says how many are left out
        brief = replace(brief, sections=(replace(runs, table=table),))
    return _render([brief, *below], terminal)


def _without_early_rows(table: Table, count: int) -> Table:
    """Leave out up to ``count`` rows, those that passed first, but none that failed and none of the last suite's."""
    early_tones = table.tones[:-_LATEST_ROWS]
    passed = [index for index, tone in enumerate(early_tones) if tone == "good"]
    with_warnings = [index for index, tone in enumerate(early_tones) if tone == "warn"]
    left_out = set([*passed, *with_warnings][:count])
    if len(left_out) < 2:  # no line would be saved
        return table
    kept = [index for index in range(len(table.rows)) if index not in left_out]
    return replace(
        table,
        rows=[table.rows[index] for index in kept],
        tones=[table.tones[index] for index in kept],
        notes=[f"{len(left_out)} earlier runs are not shown", *table.notes],
    )


def _render(pages: Sequence[ResultPage], terminal: Terminal | None) -> str:
    from confman_tui.presentation.renderers.plain_text import render_text  # slow to import, and `status` has no page

    return render_text(pages, terminal)
