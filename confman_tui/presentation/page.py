"""`ResultPage`: all that is shown of a result, as frozen values. `building/` makes it, and renderers lay it out."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Literal

from confman_tui.cluster.elections import Election
from confman_tui.history.finding import Evidence as Evidence
from confman_tui.presentation.graphs.graph import Graph, Swimlanes, TimeGraphs
from confman_tui.presentation.tables.table import NO_TABLE as NO_TABLE
from confman_tui.presentation.tables.table import Table as Table
from confman_tui.presentation.tables.table import Tone as Tone
from confman_tui.results.formatting import counted
from confman_tui.results.formatting import one_line as one_line
from confman_tui.results.headline_metric import HeadlineMetric
from confman_tui.results.headline_metric import HeadlineTopic as HeadlineTopic
from confman_tui.results.number import Number, format_number

Status = Literal["failed", "inconclusive", "warning", "note", "passed"]
STATUS_MARKS: dict[Status, tuple[str, Tone]] = {
    "failed": ("✗", "bad"),
    "inconclusive": ("?", "warn"),
    "warning": ("▲", "warn"),
    "note": ("·", "plain"),
    "passed": ("✓", "good"),
}
"""The glyph and tone of each status, from worst to best."""
REPEAT_TITLE = "To repeat it"


@dataclass(frozen=True, slots=True)
class Badge:
    """A verdict as it is shown."""

    glyph: str
    state: str
    """Such as ``failed``, or a comparison's answer."""
    tone: Tone
    reason: str = ""
    """The most severe reason in a few words."""
    short_text: str = ""
    """Replaces `text` in a line that is too narrow for it and for what matters more; empty if nothing does."""

    @property
    def text(self) -> str:
        return f"{self.state} ({self.reason})" if self.reason else self.state


@dataclass(frozen=True, slots=True)
class Tile:
    """A key metric. ``title`` is for a report, ``name`` for a terminal, and ``phrase`` for a single line."""

    title: str
    name: str
    number: Number
    tone: Tone = "plain"
    details: tuple[str, ...] = ()
    """At most two lines of a few characters, with what the number counts."""
    phrase: HeadlineMetric | None = None
    """None if the result has nothing that the tile could measure, such as downtime without writes."""

    @property
    def value(self) -> str:
        return format_number(self.number)

    @property
    def value_without_margin(self) -> str:
        return format_number(self.number, with_margin=False)

    @property
    def detail_lines(self) -> tuple[str, ...]:
        return tuple(filter(None, (self.number.counts, *self.details)))


@dataclass(frozen=True, slots=True)
class Headline:
    """The top of a page, which is also shown by itself in one line."""

    badge: Badge
    subject: str = ""
    """What ran, such as ``write-10u, 1 election``."""
    tiles: tuple[Tile, ...] = ()
    phrases: tuple[HeadlineMetric, ...] = ()
    """The subject and the tiles, for a single line."""

    @property
    def sentence(self) -> str:
        """A line such as ``passed: 116.6 req/s, p99 3.4 ms``."""
        return ": ".join(filter(None, (self.badge.text, ", ".join(phrase.text for phrase in self.phrases))))


@dataclass(frozen=True, slots=True)
class Remark:
    """A warning, a note or a passed check."""

    kind: str
    """Its word in the manual's glossary, such as ``generator-bound``."""
    status: Status
    cause: str
    advice: str = ""
    """What to do."""
    check: str = ""
    """The check that found it, such as ``durability``; empty if the cause stands by itself."""
    where: str = ""
    """The runs that have it, on a page of several."""
    evidence: Evidence = field(default_factory=Evidence)
    brief_evidence_lines: int = 0
    """How many of the evidence's notes a brief page keeps."""
    has_tile: bool = False
    """Whether a tile shows that the check passed."""
    consequences: tuple[str, ...] = ()
    """The short forms of the verdict's reasons that follow from this one."""

    @property
    def glyph(self) -> str:
        return STATUS_MARKS[self.status][0]

    @property
    def tone(self) -> Tone:
        return STATUS_MARKS[self.status][1]

    @property
    def text(self) -> str:
        """The first line, such as ``durability of write-10u failed: 3 acknowledged writes lost``."""
        label = " of ".join(filter(None, (self.check, self.where)))
        label += f" {self.status}" if self.check and self.status != "note" else ""
        return one_line(f"{label}: {self.cause}" if label else self.cause, 800)

    @property
    def aftermath(self) -> str:
        """The consequences in one line; empty without any."""
        return f"as a result: {', '.join(self.consequences)}" if self.consequences else ""

    @property
    def next_step(self) -> str:
        """The advice with the command that opens the manual at this kind; empty without advice."""
        return f"{self.advice} (confman-tui docs {self.kind})" if self.advice else ""


@dataclass(frozen=True, slots=True)
class Section:
    """A table, with the sentences above it and the graphs below it."""

    table: Table
    brief: Table = NO_TABLE
    """What a brief page has in its place."""
    place: Literal["wide", "column", "setup"] = "column"
    """``setup`` tables say how the run was measured, and are for reports."""
    lead: tuple[str, ...] = ()
    graphs: tuple[Graph, ...] = ()
    may_be_cut: bool = False
    """Whether its last rows give way, after the events, if a brief page is too long."""

    @classmethod
    def main(cls, table: Table, brief: Table | None = None, *, may_be_cut: bool = False) -> Section:
        """Return a wide section that a brief page has too."""
        return cls(table, table if brief is None else brief, "wide", may_be_cut=may_be_cut)


@dataclass(frozen=True, slots=True)
class TestCase:
    """A check or threshold as a CI server tracks it, by ``group`` and ``name``."""

    group: str
    name: str
    outcome: Literal["passed", "failure", "error", "skipped"] = "passed"
    message: str = ""
    type: str = ""
    details: tuple[str, ...] = ()
    seconds: float | None = None


@dataclass(frozen=True, slots=True)
class ResultPage:
    """A result that has no warning has passed, and one that has a warning has not passed plainly."""

    title: str
    head: Headline
    intro: tuple[str, ...] = ()
    """Sentences that belong to the verdict, such as what the sides of an experiment are."""
    warnings: tuple[Remark, ...] = ()
    """One for each reason of the verdict that does not follow from another, the worst first."""
    notes: tuple[Remark, ...] = ()
    """What is worth knowing, but does not affect the verdict."""
    passed_checks: tuple[Remark, ...] = ()
    repeat_commands: tuple[str, ...] = ()
    """For each run that failed, the line for a shell that repeats it. It is never wrapped or cut."""
    repeat_title: str = REPEAT_TITLE
    events: Section = Section(NO_TABLE)
    sections: tuple[Section, ...] = ()
    graphs: tuple[Graph, ...] = ()
    elections: tuple[Election, ...] = ()
    caveats: tuple[str, ...] = ()
    """How to read the numbers."""
    brief_caveats: tuple[str, ...] = ()
    """The few words that the footer of a brief page has in their place."""
    footer: tuple[str, ...] = ()
    """Short phrases for the last line, such as where the files are."""

    id: str = ""
    """This and the following fields are set for a saved run."""
    label: str = ""
    about: tuple[str, ...] = ()
    """The start time, cluster and tier."""
    file_problems: tuple[str, ...] = ()
    """What is missing from the page, because the run's files are damaged or incomplete."""
    time_graphs: TimeGraphs | None = None
    election_steps: Swimlanes | None = None
    test_cases: tuple[TestCase, ...] = ()
    properties: tuple[tuple[str, str], ...] = ()
    """(name, value) for a CI server, spelled as in JSON."""

    @property
    def remarks(self) -> tuple[Remark, ...]:
        return (*self.warnings, *self.notes, *self.passed_checks)

    def brief(self, details_in: str) -> ResultPage:
        """Return the page without its details. ``details_in`` says where they are, such as ``--verbose``."""
        names = ", ".join(dict.fromkeys(one.check for one in self.passed_checks if not one.has_tile))
        footer = (*self.footer, *self.brief_caveats)
        return replace(
            self,
            warnings=tuple(_with_brief_evidence(one, details_in) for one in self.warnings),
            notes=tuple(_with_brief_evidence(one, details_in) for one in self.notes),
            passed_checks=(Remark("passed", "passed", f"checks passed: {names}"),) if names else (),
            events=Section(replace(self.events.brief, rest_in=details_in)),
            sections=tuple(
                replace(one, table=replace(one.brief, rest_in=details_in))
                for one in self.sections
                if one.brief or one.lead
            ),
            caveats=(),
            footer=(*footer, f"details: {details_in}") if footer and details_in else footer,
        )

    def shortened(self, details_in: str) -> ResultPage | None:
        """Return the page without its last event or, if it has none, without a row that may be cut; else None."""

        def shorter(section: Section) -> Section:
            return replace(section, table=section.table.first(len(section.table.rows) - 1, details_in))

        if self.events.table.rows:
            return replace(self, events=shorter(self.events))
        cut = next((one for one in self.sections if one.may_be_cut and len(one.table.rows) > 1), None)
        sections = tuple(shorter(one) if one is cut else one for one in self.sections)
        return None if cut is None else replace(self, sections=sections)


def _with_brief_evidence(remark: Remark, details_in: str) -> Remark:
    notes, limit = remark.evidence.notes, remark.brief_evidence_lines
    more: Sequence[str] = (f"{counted(len(notes) - limit, 'more line')}: {details_in}",) * (0 < limit < len(notes))
    return replace(remark, evidence=Evidence((*notes[:limit], *more)))
