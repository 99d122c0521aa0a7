"""On every recorded election, each word has one value wherever it is shown, and the events are in a possible order."""

import re
import tarfile
from collections import defaultdict
from dataclasses import replace
from itertools import combinations, pairwise
from pathlib import Path

import pytest

from confman_tui.clients.shown_names import NO_NAMES
from confman_tui.elections.record.delays import delays_of
from confman_tui.elections.record.ordering import in_causal_order
from confman_tui.elections.record.times import times_of
from confman_tui.elections.text.explanation import explanation_text
from confman_tui.presentation.graphs.of_election import election_picture, phase_text
from confman_tui.presentation.tables.election_text import elections_table
from confman_tui.results.timeline.incident_text import election_text
from confman_tui.storage.runs.loader import open_run
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.tui.election_summary import election_summary_text
from tests.support.pictured_elections import OLD, WINNER, event, plain_election

DATA = Path(__file__).parents[1] / "data"
NUMBER = r"(\d+\.\d+)"
PATTERNS = {
    "detection": (rf"detection {NUMBER}", rf"took {NUMBER} s until a follower gave up"),
    "voting": (rf"(?<!and )voting (?:took )?{NUMBER}",),
    "elected": (rf"elected {NUMBER}", rf"(?:elected|took over) in term \d+ after {NUMBER}"),
    "serving": (rf"serving (?:after )?{NUMBER}", rf"{NUMBER} s serves as the leader$"),
    "takeover": (rf"takeover {NUMBER}", rf"slow to take writes, which cost {NUMBER}"),
    "first write": (rf"first write {NUMBER}", rf"{NUMBER} s first write acknowledged"),
    "write downtime": (rf"write downtime {NUMBER}", rf"{NUMBER} s write downtime"),
    "client stall": (rf"client stall {NUMBER}",),
}


def elections_in(folder):
    for runs in sorted(folder.rglob("runs")):
        store = RunStore(runs.parent)
        for run in map(open_run, store.stored(store.runs())):
            yield from run.run_timeline().elections if run.result is None else run.result.elections


@pytest.fixture(scope="module", params=["with logs", "without logs", "released"])
def elections(request, tmp_path_factory):
    if request.param == "released":
        return list(elections_in(DATA / "stored"))
    folder = tmp_path_factory.mktemp("recorded")
    for name in ("confman-election-runs", "confman-outside-causes"):
        with tarfile.open(DATA / f"{name}.tar.xz") as archive:
            for member in filter(tarfile.TarInfo.isfile, archive):
                if request.param == "with logs" or not member.name.endswith("nodes.log"):
                    (folder / member.name).parent.mkdir(parents=True, exist_ok=True)
                    (folder / member.name).write_bytes(archive.extractfile(member).read())
    return list(elections_in(folder))


def steps_of(election):
    times = times_of(election)
    return [at_s for at_s in (times.elected_s, times.serving_s, times.first_write_s) if at_s is not None]


def shown_texts(election):
    picture = election_picture(election, 1, 1, NO_NAMES)
    table = elections_table([election], NO_NAMES)
    last_rows = {row.event.kind: row for row in picture.rows}
    yield from (*picture.title_parts, explanation_text(election), *map(phase_text, picture.phases))
    yield from (f"{title} {cell}" for title, cell in zip(table.heading, table.rows[0], strict=True))
    yield election_text(election)
    yield election_summary_text(election, NO_NAMES)
    yield from (f"{row.time} {row.text}" for row in last_rows.values() if times_of(election).serving_s)
    if "win" in last_rows and times_of(election).elected_s is not None:
        yield f"elected {last_rows['win'].time}"


def values_by_word(texts):
    values = defaultdict(set)
    for text in texts:
        for word, patterns in PATTERNS.items():
            values[word].update(value for pattern in patterns for value in re.findall(pattern, text, re.IGNORECASE))
    return {word: found for word, found in values.items() if found}


def impossible_pairs(events):
    """Yield the kinds of each two events of which the first cannot precede the second."""
    dated = [found for found in events if found.source != "metrics"]
    for (start, first), (end, second) in combinations(enumerate(dated), 2):
        has_returned = any(
            other.node == first.node and (other.kind == "back" or other.reason in ("restart", "resume"))
            for other in dated[start : end + 1]
        )
        is_step = second.node == first.node and second.kind not in ("fault", "down", "unresponsive")
        is_gone = first.kind == "down" or first.reason in ("kill", "pause")
        is_answer = first.peer == second.node and first.term == second.term
        if (is_gone and is_step and not has_returned) or (
            is_answer and (first.kind, second.kind) in (("vote", "campaign"), ("follow", "win"))
        ):
            yield first.kind, second.kind


def test_the_checks_notice_two_values_and_an_impossible_order():
    assert values_by_word(["elected 2.51 s", "b elected in term 3 after 2.09 s"]) == {"elected": {"2.51", "2.09"}}
    late_vote = plain_election(event(0.1, OLD, "down", "poll"), event(1.1, OLD, "vote", term=7, peer=WINNER))
    assert set(impossible_pairs(late_vote.events)) == {("fault", "vote"), ("down", "vote"), ("vote", "campaign")}
    assert not any(impossible_pairs(plain_election().events))


@pytest.mark.heavy
def test_each_word_has_one_value(elections):
    words = set()
    for election in elections:
        values = values_by_word(shown_texts(election))
        assert {word: found for word, found in values.items() if len(found) > 1} == {}
        words.update(values)
    assert words == PATTERNS.keys()


@pytest.mark.heavy
def test_the_phases_add_up_as_they_are_printed_and_the_delays_fit_into_them(elections):
    for election in elections:
        picture = election_picture(election, 1, 1, NO_NAMES)
        lengths = [float(re.search(NUMBER, phase_text(phase))[1]) for phase in picture.phases]
        times = steps_of(election)
        assert times == sorted(times)
        if None not in (times_of(election).elected_s, times_of(election).first_write_s):
            assert round(sum(lengths), 2) == times[-1]
            assert sum(delay.seconds for delay in delays_of(election)) <= times[-1] + 0.01


@pytest.mark.heavy
def test_a_time_beyond_the_write_downtime_is_explained(elections):
    for election in elections:
        picture = election_picture(election, 1, 1, NO_NAMES)
        if found := re.search(rf"write downtime {NUMBER} ± {NUMBER}", " ".join(picture.title_parts)):
            starts = [row.event.at_s for row in picture.rows if "downtime begins" in row.text]
            reach_s = float(found[1]) + max([float(found[2]), *starts])
            assert max(steps_of(election)) <= round(reach_s, 2)


@pytest.mark.heavy
def test_the_events_are_in_a_possible_order_that_stays_when_a_run_is_opened(elections):
    for election in elections:
        shown = [row.event for row in election_picture(election, 1, 1, NO_NAMES).rows]
        assert not any(impossible_pairs(election.events))
        assert not any(impossible_pairs(shown))
        assert all(round(first.at_s, 2) <= round(second.at_s, 2) for first, second in pairwise(shown))
        reopened = replace(election, events=in_causal_order(election.events, election.old_leader))
        assert set(shown_texts(reopened)) == set(shown_texts(election))
