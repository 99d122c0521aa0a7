"""`ResultPage`: all that is shown of a result, as frozen values. `building/` makes it, and renderers lay it out."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from typing import Literal

import msgspec

from confman_tui.core.text.numbers import counted
from confman_tui.elections.election import Election
from confman_tui.history.finding import Evidence as Evidence
from confman_tui.presentation.graphs.change_bars import ChangeBars
from confman_tui.presentation.graphs.graph import Graph, TimeGraphs
from confman_tui.presentation.graphs.of_election import ElectionPicture
from confman_tui.presentation.tables.table import NO_TABLE as NO_TABLE
from confman_tui.presentation.tables.table import Table as Table
from confman_tui.presentation.tables.table import Tone as Tone
from confman_tui.results.formatting import one_line as one_line
from confman_tui.results.headline_metric import HeadlineMetric
from confman_tui.results.headline_metric import HeadlineTopic as HeadlineTopic
from confman_tui.results.number import Number, format_number
from confman_tui.settings.command_table import CAPACITY
from confman_tui.settings.setting import PROGRAM
from confman_tui.wording.check_prefix import with_check_prefix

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
    pace: str = ""
    """Says what set a throughput that is not the cluster's limit, such as think time; else empty."""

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
    """What follows the verdict in the first line: what ran, and the answer, such as ``write-10u: 108.0 req/s``."""
    tiles: tuple[Tile, ...] = ()
    phrases: tuple[HeadlineMetric, ...] = ()
    """The subject and the tiles, for a single line."""
    limit_finder: str = f"`{PROGRAM} {CAPACITY}`"
    """The command, or in the TUI the key, that starts a capacity search."""

    def hint_of(self, tile: Tile) -> str:
        """Return the sentence that belongs to a tile, but is too long for its details; empty for most tiles."""
        return f"{tile.pace}; {self.limit_finder} finds the limit" if tile.pace else ""

    @property
    def hints(self) -> tuple[str, ...]:
        return tuple(filter(None, map(self.hint_of, self.tiles)))

    @property
    def sentence(self) -> str:
        """A line such as ``passed: 116.6 req/s, p99 3.4 ms``."""
        separator = "; " if ":" in self.badge.state else ": "
        return separator.join(filter(None, (self.badge.text, ", ".join(phrase.text for phrase in self.phrases))))


@dataclass(frozen=True, slots=True)
class Remark:
    """A warning, a note or a passed check."""

    kind: str
    """Its word in the manual's glossary, such as ``not steady``."""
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
    consequences: tuple[str, ...] = ()
    """The short forms of the verdict's reasons that follow from this one."""
    is_prominent: bool = False
    """Whether a dialog shows it below the tiles even if it has passed, as the evidence that nothing was lost."""
    short_cause: str = ""
    """Set if the system is known to behave so, such as with stale reads: the cause in one line."""
    is_one_line_if_brief: bool = False
    """Whether a brief page has only the ``short_cause``, to leave room for its tables."""
    example: Table = NO_TABLE
    """What proves it, in rows of a time, a mark and a text."""
    label: str = ""
    """A warning without its numbers, such as ``not steady``. Runs with the same label share one warning."""

    def in_short(self) -> Remark:
        """Return an expected remark as one line, and any other as it is."""
        if not self.short_cause:
            return self
        return replace(self, cause=self.short_cause, check="", advice="", evidence=Evidence(), example=NO_TABLE)

    @property
    def glyph(self) -> str:
        return STATUS_MARKS[self.status][0]

    @property
    def tone(self) -> Tone:
        return STATUS_MARKS[self.status][1]

    @property
    def text(self) -> str:
        """The first line, such as ``write-10u: 3 acknowledged writes lost``."""
        return one_line(with_check_prefix(self.cause, self.check, self.status, self.where), 800)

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
    spare_notes: int = 0
    """How many of the last notes of ``brief`` give way before those rows."""
    below_tiles: Table | None = None
    """Replaces ``brief`` where tiles are shown, because it would repeat their numbers; None if it would not."""
    without_diagnostics: Table | None = None
    """Replaces ``table`` without ``--verbose``; None if that has no diagnostics of this program."""
    in_details: bool = False
    """Whether the TUI's details show this wide section although a brief page leaves it out."""
    in_html: bool = True
    """False if the HTML report has pictures in its place."""
    is_lead_brief: bool = True
    """Whether a brief page has the ``lead``, even without a table."""
    min_rows: int = 0
    """How many of the ``brief`` events stay, however long the page is: one, if it explains an election."""
    bars: ChangeBars | None = None
    """Replaces the table in every output that can draw, and comes before the page's warnings."""

    @classmethod
    def main(cls, table: Table, brief: Table | None = None, *, may_be_cut: bool = False) -> Section:
        """Return a wide section that a brief page has too."""
        return cls(table, table if brief is None else brief, "wide", may_be_cut=may_be_cut)

    def brief_table(self, *, with_tiles: bool) -> Table:
        return self.below_tiles if with_tiles and self.below_tiles is not None else self.brief


class ElectionGallery(msgspec.Struct, frozen=True):
    pictures: tuple[tuple[str, ElectionPicture], ...]
    """Each election's time of day, and its picture."""
    notes: tuple[str, ...]

    @property
    def longest_s(self) -> float:
        return max((phase.end_s for _, picture in self.pictures for phase in picture.phases), default=0.0)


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
class OtherViolation:
    """What a hunt has seen besides the violation in its verdict."""

    title: str
    remarks: tuple[Remark, ...]
    repeat_title: str
    repeat_commands: tuple[str, ...]

    def brief(self, details_in: str) -> OtherViolation:
        return replace(self, remarks=tuple(_with_brief_evidence(remark, details_in) for remark in self.remarks))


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
    repeat_notes: tuple[str, ...] = ()
    """What must be added to those commands."""
    other_violations: tuple[OtherViolation, ...] = ()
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
    election_gallery: ElectionGallery | None = None
    test_cases: tuple[TestCase, ...] = ()
    properties: tuple[tuple[str, str], ...] = ()
    """(name, value) for a CI server, spelled as in JSON."""

    @property
    def remarks(self) -> tuple[Remark, ...]:
        return (*self.warnings, *self.notes, *self.passed_checks)

    def without_diagnostics(self) -> ResultPage:
        """Return the page as it is shown without ``--verbose``: with all details of the result, but without those that
        only tell how this program itself fared. Warnings and their evidence stay."""
        sections = (
            section if section.without_diagnostics is None else replace(section, table=section.without_diagnostics)
            for section in self.sections
        )
        return replace(self, sections=tuple(section for section in sections if section.table or section.lead))

    def brief(self, details_in: str, *, with_tiles: bool = False) -> ResultPage:
        """Return the page without its details and passed checks. ``details_in`` says where they are, such as
        ``--verbose``. ``with_tiles``: the tiles will be shown, so no table needs to have their numbers."""
        footer = (*self.footer, *self.brief_caveats)
        return replace(
            self,
            warnings=tuple(_with_brief_evidence(warning, details_in) for warning in self.warnings),
            notes=tuple(_with_brief_evidence(note, details_in) for note in self.notes),
            passed_checks=(),
            other_violations=tuple(other.brief(details_in) for other in self.other_violations),
            events=Section(replace(self.events.brief, rest_in=details_in), min_rows=self.events.min_rows),
            sections=tuple(
                replace(section, table=replace(table, rest_in=details_in))
                for section in self.sections
                if (table := section.brief_table(with_tiles=with_tiles)) or (section.lead and section.is_lead_brief)
            ),
            caveats=(),
            footer=(*footer, f"details: {details_in}") if footer and details_in else footer,
        )

    def shortened(self, details_in: str) -> ResultPage | None:
        """Return the page without one of its events or, if none can go, without a row that may be cut; else None."""

        def shorter(section: Section) -> Section:
            if section.spare_notes:
                table = replace(section.table, notes=section.table.notes[:-1])
                return replace(section, table=table, spare_notes=section.spare_notes - 1)
            return replace(section, table=section.table.first(len(section.table.rows) - 1, details_in))

        if len(self.events.table.rows) > self.events.min_rows:
            return replace(self, events=shorter(self.events))
        cut = next((one for one in self.sections if one.may_be_cut and len(one.table.rows) > 1), None)
        sections = tuple(shorter(one) if one is cut else one for one in self.sections)
        return None if cut is None else replace(self, sections=sections)


def _with_brief_evidence(remark: Remark, details_in: str) -> Remark:
    if remark.is_one_line_if_brief:
        return remark.in_short()
    if remark.short_cause:
        remark = replace(remark, example=NO_TABLE)
    limit = remark.brief_evidence_lines
    notes = remark.evidence.notes[:limit]
    if (notes or remark.example) and (left_out := len(remark.evidence.notes) - limit) > 0:
        notes = (*notes, f"{counted(left_out, 'more line')}: {details_in}")
    return replace(remark, evidence=Evidence(notes))
