"""`ResultPage`: all that is shown of a result, as frozen values. `building/` makes it, and renderers lay it out.

Every renderer keeps one order: the verdict, the numbers, the failures and warnings, the notes, and then all else. A
page comes in three lengths: whole, `folded` (without the warnings' proofs, the lesser notes and the tables that only
add detail to another), and `brief` (folded, and with only the main tables)."""

from dataclasses import dataclass, field, replace
from enum import IntEnum, auto
from typing import Literal

import msgspec

from confman_tui.core.text.cell_width import one_line as one_line
from confman_tui.core.text.numbers import counted, name_list
from confman_tui.elections.election import Election
from confman_tui.findings.finding import Evidence as Evidence
from confman_tui.presentation.graphs.change_bars import ChangeBars
from confman_tui.presentation.graphs.graph import Graph, TimeGraphs
from confman_tui.presentation.graphs.of_election import ElectionPicture
from confman_tui.presentation.graphs.round_bars import RoundBars
from confman_tui.presentation.tables.table import NO_TABLE as NO_TABLE
from confman_tui.presentation.tables.table import Table as Table
from confman_tui.presentation.tables.table import Tone as Tone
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
CAPACITY_ADVICE = f"`{PROGRAM} {CAPACITY}` finds the limit"
MAX_FIRST_LINE_WIDTH = 80
MAX_NOTES = 3


class NoteWeight(IntEnum):
    """Decides which notes a folded page keeps, the lowest first."""

    QUALIFIER = auto()
    """A number or the verdict would mislead without it. Beyond `MAX_NOTES` it is still named."""
    OBSERVATION = auto()
    """Something unusual happened."""
    BACKGROUND = auto()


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
    fact: str | None = None
    """Its text among the `Headline.facts`, if not that of its `phrase`; empty if a table has its number."""
    terse_remark: str = ""
    """A word that stays with the value even in a narrow line, such as ``snapshot``."""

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
    """What follows the verdict and is said nowhere else, such as ``3 of 3 rounds checked``."""
    tiles: tuple[Tile, ...] = ()
    phrases: tuple[HeadlineMetric, ...] = ()
    """The subject and the tiles, for a single line."""
    answers: tuple[str, ...] = ()
    """What follows the subject as far as the first line has room, such as ``0 lost``. The page has them again."""
    count_time: str = ""
    """How long a given number of requests took. It joins the subject, unless its tile is shown."""
    circumstances: tuple[str, ...] = ()
    """Short phrases that follow the tiles or their facts, such as ``1 election (killed by you)``."""
    lead: tuple[HeadlineMetric, ...] = ()
    """The numbers that follow the verdict at once, even above tiles: a long client stall, a drill's median write
    downtime, or a search's rate."""

    def above_tiles(self) -> Headline:
        """Return the headline without what its tiles would repeat."""
        return replace(self, answers=(), count_time="") if self.tiles else self

    @property
    def facts(self) -> list[tuple[str, Tone]]:
        """What stands below the first table in place of the tiles."""
        facts: list[tuple[str, Tone]] = []
        for tile in self.tiles:
            if tile.phrase is not None and tile.fact != "":
                facts.append((tile.fact or tile.phrase.text, tile.tone))
        return facts + [(text, "plain") for text in self.circumstances]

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
    """The short forms of the verdict's reasons that follow from this one, and what its node has logged."""
    is_prominent: bool = False
    """Whether a dialog shows it below the tiles even if it has passed, as the evidence that nothing was lost."""
    short_cause: str = ""
    """Replaces a long ``cause`` and its ``check`` until the proof is opened."""
    example: Table = NO_TABLE
    """What proves it, in rows of a time, a mark and a text."""
    label: str = ""
    """A warning without its numbers, such as ``not steady``. Runs with the same label share one warning. A note has one
    if its ``kind`` does not say what it is about."""
    weight: NoteWeight = NoteWeight.QUALIFIER
    """Of a note."""
    links_manual: bool = True
    """Whether the advice ends with the command that opens the manual at this kind."""
    run_id: str = field(default="", compare=False)
    """The saved run that shows a warning or failure; empty if there is none."""
    rank: int = field(default=0, compare=False)
    """Its place in the verdict; the worst has the lowest."""
    began_at: float | None = field(default=None, compare=False)
    troubled_nodes: frozenset[str] = frozenset()
    """Set if it is only about the condition of these nodes, which may have been mended since."""
    once_mended: str = ""
    """Replaces ``cause`` when they work again."""
    nodes_left_down: frozenset[str] = frozenset()
    """Set if the warning says nothing else than that a fault has left these nodes out."""

    @property
    def is_failure(self) -> bool:
        """Whether it causes an exit code. Its proof is never folded."""
        return self.status in ("failed", "inconclusive")

    @property
    def has_folded_proof(self) -> bool:
        has_proof = bool(self.short_cause or self.example or self.evidence.notes or self.evidence.bars)
        return has_proof and not self.is_failure

    def in_short(self) -> Remark:
        """Return a warning or note without its proof, and a failure as it is."""
        if self.is_failure:
            return self
        short = replace(self, evidence=Evidence(), example=NO_TABLE, links_manual=False)
        if not self.short_cause:
            return short
        return replace(short, cause=self.short_cause, short_cause="", check="")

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
        return one_line(" · ".join(self.consequences), 800)

    @property
    def next_step(self) -> str:
        if self.advice and self.links_manual and self.status != "note":
            return f"{self.advice} (`{PROGRAM} docs {self.kind}`)"
        return self.advice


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
    """Replaces ``table`` where tiles are shown, because it would repeat their numbers; None if it would not."""
    without_diagnostics: Table | None = None
    """Replaces ``table`` without ``--verbose``; None if that has no diagnostics of this program."""
    in_details: bool = False
    """Whether the TUI's details show this wide section although a brief page leaves it out."""
    folded_as: str = ""
    """If set, a folded page leaves the section out, and its hint calls it this."""
    in_html: bool = True
    """False if the HTML report has pictures in its place."""
    is_lead_brief: bool = True
    """Whether a brief page has the ``lead``, even without a table."""
    min_rows: int = 0
    """How many of the ``brief`` events stay, however long the page is: one, if it explains an election."""
    bars: ChangeBars | None = None
    """Replaces the table in every output that can draw."""
    round_bars: RoundBars | None = None
    """Drawn beside the rows of a drill's rounds, which then follow the verdict at once, before any tiles."""

    @classmethod
    def main(cls, table: Table, brief: Table | None = None) -> Section:
        """Return a wide section that a brief page has too."""
        return cls(table, table if brief is None else brief, "wide")

    @property
    def has_main_numbers(self) -> bool:
        """Whether it comes before the page's failures, warnings and notes."""
        return self.bars is not None or (self.place == "wide" and bool(self.brief.rows))

    def shortened(self, details_in: str) -> Section:
        """Return the section without a spare note, or else without its least important row."""
        if self.spare_notes:
            table = replace(self.table, notes=self.table.notes[:-1])
            return replace(self, table=table, spare_notes=self.spare_notes - 1)
        return replace(self, table=self.table.first(len(self.table.rows) - 1, details_in))

    def beside_tiles(self) -> Section:
        return self if self.below_tiles is None else replace(self, table=self.below_tiles)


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
class RepeatAdditions:
    """What must be added to the commands that repeat a page's runs."""

    notes: tuple[str, ...] = ()
    own_commands: str = ""
    """Only for the terminal, since they may have a secret: the flags with the user's commands, each after a space."""
    notes_beside_own_commands: tuple[str, ...] = ()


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
    """Sentences in place of a table of numbers, such as how much a hunt has tried."""
    warnings: tuple[Remark, ...] = ()
    """One for each reason of the verdict that does not follow from another, the worst first."""
    notes: tuple[Remark, ...] = ()
    """What is worth knowing, but does not affect the verdict."""
    folded_hint: str = ""
    """Says what a folded page leaves out, and how to open it."""
    passed_checks: tuple[Remark, ...] = ()
    repeat_commands: tuple[str, ...] = ()
    """For each run that failed, the line for a shell that repeats it. It is never wrapped or cut."""
    repeat_title: str = REPEAT_TITLE
    repeat_additions: RepeatAdditions = RepeatAdditions()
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
    leads_with_one_table: bool = False
    """Whether Markdown folds all sections but the rows of the first, as for a comparison in a pull request."""

    id: str = ""
    """This and the following fields are set for a saved run."""
    label: str = ""
    about: tuple[str, ...] = ()
    """The start time, cluster and tier."""
    file_problems: tuple[str, ...] = ()
    """What is missing from the page, because the run's files are damaged or incomplete."""
    time_graphs: TimeGraphs | None = None
    scenario_graphs: tuple[tuple[str, TimeGraphs | None], ...] = ()
    """In the report on a suite, each scenario's heading and graphs over time; None if no samples were saved."""
    election_gallery: ElectionGallery | None = None
    test_cases: tuple[TestCase, ...] = ()
    properties: tuple[tuple[str, str], ...] = ()
    """(name, value) for a CI server, spelled as in JSON."""

    @property
    def remarks(self) -> tuple[Remark, ...]:
        return (*self.warnings, *self.notes, *self.passed_checks)

    @property
    def main_sections(self) -> list[Section]:
        return [section for section in self.sections if section.has_main_numbers]

    @property
    def further_sections(self) -> list[Section]:
        return [section for section in self.sections if not section.has_main_numbers]

    @property
    def main_notes(self) -> tuple[Remark, ...]:
        """The `MAX_NOTES` weightiest notes. If there are more qualifiers, the last place names those left out."""
        qualifiers = [note for note in self.notes if note.weight is NoteWeight.QUALIFIER]
        if len(qualifiers) <= MAX_NOTES:
            return tuple(sorted(self.notes, key=lambda note: note.weight)[:MAX_NOTES])
        shown = qualifiers[: MAX_NOTES - 1]
        labels = dict.fromkeys(note.label or note.kind for note in qualifiers[len(shown) :])
        return (*shown, Remark("caveat", "note", f"further caveats: {', '.join(labels)}"))

    @property
    def lesser_notes(self) -> tuple[Remark, ...]:
        main_notes = self.main_notes
        return tuple(note for note in self.notes if note not in main_notes)

    @property
    def _sections_that_stay(self) -> tuple[Section, ...]:
        return tuple(section for section in self.sections if not section.folded_as)

    def folded(self, opened_by: str = "") -> ResultPage:
        """Return the page without the proofs of warnings and notes, the lesser notes and the sections that fold. If it
        had any, a hint names the key or flag by which they are opened."""
        left_out = []
        proven = [f'"{remark.kind}"' for remark in (*self.warnings, *self.main_notes) if remark.has_folded_proof]
        if proven:
            left_out.append(f"the proof of {', '.join(dict.fromkeys(proven))}")
        if self.lesser_notes:
            left_out.append(counted(len(self.lesser_notes), "more note"))
        left_out += dict.fromkeys(section.folded_as for section in self.sections if section.folded_as)
        return replace(
            self,
            warnings=tuple(warning.in_short() for warning in self.warnings),
            notes=tuple(note.in_short() for note in self.main_notes),
            sections=self._sections_that_stay,
            folded_hint=f"{opened_by} shows {name_list(left_out)}" if left_out and opened_by else "",
        )

    def with_columns_folding(self) -> ResultPage:
        """Return the page for the details view, where the tables of its two columns fold too."""
        sections = []
        for section in self.sections:
            sections.append(replace(section, folded_as="the other tables") if section.place == "column" else section)
        return replace(self, sections=tuple(sections))

    def with_capacity_key(self, key: str) -> ResultPage:
        """Return the page for the TUI, where a key starts the capacity search."""
        advice = f"{key} on the dashboard finds the limit"
        notes = [replace(note, advice=advice) if note.advice == CAPACITY_ADVICE else note for note in self.notes]
        return replace(self, notes=tuple(notes))

    def without_diagnostics(self) -> ResultPage:
        """Return the page as it is shown without ``--verbose``: with all details of the result, but without those that
        only tell how this program itself fared. Warnings and their evidence stay."""
        sections = (
            section if section.without_diagnostics is None else replace(section, table=section.without_diagnostics)
            for section in self.sections
        )
        return replace(self, sections=tuple(section for section in sections if section.table or section.lead))

    def brief(self, details_in: str) -> ResultPage:
        """Return the folded page without its details and passed checks. ``details_in`` says where they are, such as
        ``--verbose``."""
        footer = (*self.footer, *self.brief_caveats)
        without_details = replace(self, sections=self._sections_that_stay)
        folded = without_details.folded("" if footer else details_in)  # a footer ends with that pointer
        return replace(
            folded,
            warnings=tuple(_with_brief_evidence(warning, details_in) for warning in folded.warnings),
            passed_checks=(),
            other_violations=tuple(other.brief(details_in) for other in self.other_violations),
            events=Section(replace(self.events.brief, rest_in=details_in), min_rows=self.events.min_rows),
            sections=tuple(
                replace(section, table=replace(section.brief, rest_in=details_in))
                for section in self.sections
                if section.brief or (section.lead and section.is_lead_brief)
            ),
            caveats=(),
            footer=(*footer, f"details: {details_in}") if footer and details_in else footer,
        )

    def shortened(self, details_in: str) -> ResultPage | None:
        """Return the page without a note of background, or else an event, or else a row that may be cut; None if it
        has nothing of that."""
        if self.notes and self.notes[-1].weight is NoteWeight.BACKGROUND:
            return replace(self, notes=self.notes[:-1])
        if len(self.events.table.rows) > self.events.min_rows:
            return replace(self, events=self.events.shortened(details_in))
        for index, section in enumerate(self.sections):
            if section.may_be_cut and len(section.table.rows) > 1:
                sections = list(self.sections)
                sections[index] = section.shortened(details_in)
                return replace(self, sections=tuple(sections))
        return None


def _with_brief_evidence(remark: Remark, details_in: str) -> Remark:
    limit = remark.brief_evidence_lines
    notes = remark.evidence.notes[:limit]
    if (notes or remark.example) and (left_out := len(remark.evidence.notes) - limit) > 0:
        notes = (*notes, f"{counted(left_out, 'more line')}: {details_in}")
    return replace(remark, evidence=Evidence(notes))
