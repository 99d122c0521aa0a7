"""Renders an election as a card of text lines: a bar of its steps (phases), and the seconds to each step."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from rich.cells import cell_len
from textual.content import Content

from confman_tui.checks.client_stall import worst_stall
from confman_tui.cluster.elections import Election, ElectionCause
from confman_tui.presentation.tables import election_text
from confman_tui.results.timeline.run_timeline import stalled_writes_text
from confman_tui.tui import numbers
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.node_names import name_of
from confman_tui.tui.text import Part, clean, fit, pad, wrap, wrap_pieces

STEPS = tuple((word, glyph, field) for (field, word), glyph in zip(election_text.CHARTED_PHASES, "░▒▓█▃", strict=True))
"""For each step: its name, the glyph that fills the bar up to the step, and its field of `Election`."""
MAX_BAR_WIDTH = 72
_INDENT = "  "
_MAX_EVIDENCE_LINES = 6


@dataclass(frozen=True, slots=True)
class CardStep:
    """A step of an election, reached ``after_s`` seconds after its start; ``glyph`` fills the bar up to the step."""

    label: str
    glyph: str
    after_s: float


def observed_steps(election: Election) -> list[CardStep]:
    return [
        CardStep(word, glyph, after) for word, glyph, field in STEPS if (after := getattr(election, field)) is not None
    ]


def awaited_step(election: Election) -> tuple[str, str]:
    """Return name and glyph of the first step not yet observed, or of the first write if all were."""
    missing = ((word, glyph) for word, glyph, field in STEPS[:-1] if getattr(election, field) is None)
    return next(missing, STEPS[3][:2])


def election_duration_s(election: Election) -> float:
    """Return the seconds from the election's start to its last known step, or until all nodes agreed on the leader."""
    last = max((step.after_s for step in observed_steps(election)), default=0.0)
    return max(last, election.agree_s or 0.0)


def _step_color(glyph: str, look: ThemeStyles) -> str:
    return look.good if glyph == STEPS[-1][1] else look.downtime_color


def steps_bar(
    election: Election, width: int, look: ThemeStyles, *, full_bar_s: float = 0.0, now: float | None = None
) -> Content:
    """Draw the steps as a bar, up to ``now`` if given. ``width`` cells stand for ``full_bar_s`` or, if 0, all steps."""
    ends = [(STEPS[place][1], end) for place, end in election_text.phase_end_times(election).items()]
    if now is not None:
        ends.append((awaited_step(election)[1], max([now - election.origin, *(after for _, after in ends)])))
    whole = full_bar_s or max((after for _, after in ends), default=0.0)
    if whole <= 0 or width < 1:
        return Content("")
    spans: list[tuple[str, str]] = []
    drawn = 0
    for glyph, after in ends:
        end = min(round(after / whole * width), width)
        if end > drawn:
            spans.append((glyph * (end - drawn), _step_color(glyph, look)))
            drawn = end
    return Content.assemble(*spans)


def step_lines(
    election: Election, width: int, look: ThemeStyles, *, ongoing: bool = False, suffix: tuple[str, str] = ("", "")
) -> list[Content]:
    """Return each step's name and seconds, wrapped to ``width``. ``suffix`` is a (text, style) to append."""
    parts = [(step.glyph, f"{step.label} {numbers.short_seconds(step.after_s)}") for step in observed_steps(election)]
    if ongoing:
        word, glyph = awaited_step(election)
        parts.append((glyph, f"{word} …"))
    pieces = [Content.assemble((f"{glyph} ", _step_color(glyph, look)), (text, look.text)) for glyph, text in parts]
    if suffix[0]:
        pieces.append(Content.assemble(suffix))
    return wrap_pieces(pieces, width)


def cause_label(election: Election, names: Mapping[str, str]) -> str:
    return election_text.short_cause(election, lambda node: name_of(node, names))


def outcome_text(election: Election, names: Mapping[str, str], *, ongoing: bool = False) -> str:
    """Return the outcome as text: the new leader and term, no leader yet, or that the old leader stayed."""
    if election.new_leader is None:
        return "→ electing" if ongoing else "→ no winner"
    term = "" if election.term_after is None else f", term {election.term_after}"
    return f"→ {'still leader' if election.stalled else name_of(election.new_leader, names)}{term}"


def downtime_and_stall_text(election: Election) -> str:
    return ", ".join(str(part) for part in (_downtime_text(election), worst_stall([election])) if part)


def _downtime_text(election: Election) -> str:
    gap = election.without_writes_s
    if gap is not None:
        return f"{numbers.short_seconds(gap)} write downtime"
    return "no write downtime" if election.first_write_s is not None else ""


def election_summary_text(election: Election, names: Mapping[str, str], *, ongoing: bool = False) -> str:
    steps = ", ".join(f"{step.label} {numbers.short_seconds(step.after_s)}" for step in observed_steps(election))
    head = ("" if election.stalled else "election after ") + cause_label(election, names)
    if election.cause is ElectionCause.SPURIOUS:
        head = f"spurious election, {name_of(election.old_leader, names)}"
    head += f" {outcome_text(election, names, ongoing=ongoing)}"
    if details := ", ".join(filter(None, (downtime_and_stall_text(election), steps))):
        head += f": {details}"
    return clean("; ".join(filter(None, (head, _cause_evidence_and_stall_text(election, names)))))


def _cause_evidence_and_stall_text(election: Election, names: Mapping[str, str]) -> str:
    stalled = stalled_writes_text(election, lambda node: name_of(node, names)) if election.stuck_writes else ""
    return "; ".join(filter(None, ("" if election.fault is not None else election.evidence, stalled)))


def card_lines(
    election: Election,
    names: Mapping[str, str],
    width: int,
    look: ThemeStyles,
    *,
    prefix: Content | None = None,
    now: float | None = None,
) -> list[Content]:
    """Return the card's lines: cause and outcome, then the bar and the steps' seconds, indented. ``names`` maps base
    URLs to short names, ``prefix`` starts the first line, ``now`` marks an ongoing election."""
    ongoing = now is not None
    gap = _downtime_text(election)
    if now is not None and election.first_write_s is None:
        gap = f"for {numbers.short_seconds(now - election.origin)}"
    before = prefix or Content("")
    wording = headline_text(election, names, ongoing=ongoing)
    first, *others = wrap(wording, width - before.cell_length, 2) or [""]
    lines = [before + Content.assemble((first, look.strong))]
    lines += [Content.assemble(" " * before.cell_length, (part, look.strong)) for part in others]
    loud = f"bold {look.alarm if election.without_writes_s is not None or ongoing else look.text}"
    if gap and lines[-1].cell_length + 3 + len(gap) <= width:
        lines[-1] = lines[-1] + Content.assemble((" · ", look.dim), (gap, loud))
        gap = ""
    room = width - len(_INDENT)
    below: list[Content] = []
    if stall := worst_stall([election]):
        # above the steps, which a small pane cuts off
        both = [f"{gap} · {stall}"] if gap and len(f"{gap} · {stall}") <= room else [gap, str(stall)]
        style = f"bold {look.alarm}" if stall.users else loud
        below = [Content.assemble((fit(part, room), style)) for part in both if part]
        gap = ""
    below.append(steps_bar(election, min(room, MAX_BAR_WIDTH), look, now=now))
    below += step_lines(election, room, look, ongoing=ongoing, suffix=(gap, loud))
    below += [
        Content.assemble((part, look.dim))
        for part in wrap(clean(_cause_evidence_and_stall_text(election, names)), room, _MAX_EVIDENCE_LINES)
    ]
    return [*lines, *(Content(_INDENT) + line for line in below)]


def headline_text(election: Election, names: Mapping[str, str], *, ongoing: bool = False) -> str:
    """Return the cause and the outcome, such as ``kill :6100 → :6200, term 7``."""
    return clean(f"{cause_label(election, names)} {outcome_text(election, names, ongoing=ongoing)}")


def headline_parts(election: Election, look: ThemeStyles, now: float | None = None) -> list[Part]:
    """Return the election's three numbers as far as they were measured: seconds until elected, write downtime and
    client stall. ``now`` marks an ongoing election."""
    parts = []
    if election.serving_s is not None:
        parts.append(Part(f"elected {numbers.short_seconds(election.serving_s)}", f"bold {look.good}", 1))
    elif now is not None:
        parts.append(Part(f"for {numbers.short_seconds(now - election.origin)}", f"bold {look.alarm}"))
    if election.without_writes_s is not None:
        length = numbers.short_seconds(election.without_writes_s)
        parts.append(Part(f"write downtime {length}", f"bold {look.alarm}", 0, f"downtime {length}", 3))
    elif election.first_write_s is not None:
        parts.append(Part("no write downtime", look.text))
    if stall := worst_stall([election]):
        length = numbers.short_seconds(stall.seconds)
        style = f"bold {look.warn}" if stall.users else look.text
        parts.append(Part(f"client stall {length}", style, 0, f"stall {length}", 3))
    return parts


def brief_card_lines(
    election: Election, names: Mapping[str, str], width: int, look: ThemeStyles, prefix: Content, now: float | None
) -> list[Content]:
    """Return the card without its steps: ``prefix``, cause and outcome, then the three numbers and the evidence."""
    room = width - len(_INDENT)
    head = fit(headline_text(election, names, ongoing=now is not None), width - prefix.cell_length)
    below = wrap_pieces([Content.assemble((one.text, look.text)) for one in headline_parts(election, look, now)], room)
    evidence = wrap(clean(_cause_evidence_and_stall_text(election, names)), room, _MAX_EVIDENCE_LINES)
    below += [Content.assemble((part, look.dim)) for part in evidence]
    return [prefix + Content.assemble((head, look.strong)), *(Content(_INDENT) + line for line in below)]


def bars_on_common_scale(
    labelled_elections: Sequence[tuple[str, Election]], width: int, look: ThemeStyles
) -> list[Content]:
    whole = max((election_duration_s(election) for _, election in labelled_elections), default=0.0)
    if whole <= 0:
        return []
    left = max(cell_len(clean(name)) for name, _ in labelled_elections)
    lines = [Content.assemble(("Elections, on one time scale", f"bold {look.accent}"))]
    for name, election in labelled_elections:
        drawn = steps_bar(election, max(width - left - 12, 10), look, full_bar_s=whole)
        seconds = f" {numbers.short_seconds(election_duration_s(election))}"
        lines.append(Content.assemble((pad(clean(name), left + 2), look.text), drawn, seconds))
    keys = "  ".join(f"{glyph} {word}" for word, glyph, _ in STEPS)
    return [*lines, *(Content.assemble((part, look.dim)) for part in wrap(keys, width, 3))]
