"""The row of thresholds with their states and current values."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace

from rich.cells import cell_len
from textual.content import Content

from confman_tui.results.model import ThresholdOutcome, ThresholdState
from confman_tui.results.thresholds.grammar import ThresholdError, parse_saved
from confman_tui.results.thresholds.text import STATE_LABELS, current_value_text, threshold_glyph
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.text import clean, fit
from confman_tui.tui.widgets.lines import FrameLines

_GAP = "   "
_STATES_BY_PRIORITY = (
    ThresholdState.FAILED,
    ThresholdState.UNKNOWN,
    ThresholdState.INCONCLUSIVE,
    ThresholdState.PENDING,
    ThresholdState.PASSED,
)


class ThresholdRow(FrameLines):
    """The thresholds in one line, shown from a run's start until the next run starts."""

    def build_frame_lines(self, frame: Frame, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        thresholds = frame.state.thresholds
        if (selected := frame.selected) is not None:
            result = frame.selected_result
            if result is None or not result.thresholds:
                return (Content.assemble((f"{clean(selected.name)} has no thresholds of its own", theme.dim)),)
            thresholds = result.thresholds
        if not thresholds:
            return (Content.assemble(("no threshold checked yet", theme.dim)),)
        pieces = [(_threshold_text(threshold), _threshold_style(threshold, theme)) for threshold in thresholds]
        if cell_len(_GAP.join(text for text, _ in pieces)) > width:
            pieces = _styled_texts_that_fit(thresholds, width, theme)
        return (Content(_GAP).join(map(Content.assemble, pieces)),)


def _threshold_text(threshold: ThresholdOutcome) -> str:
    # the scenario is shown elsewhere, and ``abort`` only matters once it ends the run
    try:
        condition = str(replace(parse_saved(threshold.expression), scenario=None, abort=False))
    except ThresholdError:  # from an edited recording
        condition = threshold.expression
    return f"{threshold_glyph(threshold)} {clean(condition, 200)}: {current_value_text(threshold)}"


def _threshold_style(threshold: ThresholdOutcome, theme: ThemeStyles) -> str:
    if threshold.failed:
        return f"bold {theme.alarm}"
    if threshold.is_in_doubt:
        return theme.warn
    return theme.good if threshold.state is ThresholdState.PASSED else theme.dim


def _styled_texts_that_fit(
    thresholds: Sequence[ThresholdOutcome], width: int, theme: ThemeStyles
) -> list[tuple[str, str]]:
    ordered = sorted(thresholds, key=lambda one: (_STATES_BY_PRIORITY.index(one.state), not one.is_in_doubt))
    for shown in range(len(ordered), 0, -1):
        pieces = [(_threshold_text(threshold), _threshold_style(threshold, theme)) for threshold in ordered[:shown]]
        counts = Counter(f"{threshold_glyph(hidden)} {STATE_LABELS[hidden.state]}" for hidden in ordered[shown:])
        more = [f"{count} {label}" for label, count in counts.items()]
        if more:
            pieces.append((f"and {', '.join(more)}", theme.dim))
        if cell_len(_GAP.join(text for text, _ in pieces)) <= width:
            return pieces
    return [(fit(_threshold_text(ordered[0]), width), _threshold_style(ordered[0], theme))]
