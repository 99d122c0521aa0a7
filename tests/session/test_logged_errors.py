"""The errors that nodes log in a run, or after their restart, as the summary tells them."""

import pytest

from confman_tui.cluster.logged_errors import ErrorTally, NodeErrors
from confman_tui.core.node_log import LogLevel
from tests.support.pages import unwrapped
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.logged_errors import error_at, log_each_second
from tests.support.simulation.model import NODES
from tests.support.simulation.session import run_command

WRITE = "--scenario write-1u --rate 2 --check-reads off"


def tally_of(*errors, may_quote=True):
    tally = ErrorTally()
    for error in errors:
        tally.add(error, may_quote=may_quote)
    return tally


def test_the_most_frequent_error_of_the_worst_level_is_quoted():
    others = [error_at(at, pattern=8, text="no route") for at in range(5)]
    assert tally_of(error_at(0), *others).summary(5).text == "logged 6 errors, such as: no route"
    fatal = error_at(5, pattern=9, level=LogLevel.FATAL, text="bad checksum")
    assert tally_of(*others, fatal).summary(5).text == "logged 6 errors, among them a fatal one: bad checksum"


def test_a_fatal_error_is_kept_however_many_others_came_first():
    many = [error_at(0, pattern=pattern) for pattern in range(1000)]
    fatal = error_at(1, pattern=-1, level=LogLevel.FATAL, text="bad checksum")
    summary = tally_of(*many, fatal).summary(1)
    assert (summary.count, summary.message) == (1001, "bad checksum")


@pytest.mark.parametrize(("times", "now", "is_serious"), [(3, 4, True), (2, 4, False), (3, 60, False)])
def test_an_error_is_serious_while_it_is_being_repeated(times, now, is_serious):
    assert tally_of(*map(error_at, range(times))).summary(now).is_serious is is_serious


@pytest.mark.parametrize(
    ("count", "level", "message", "text"),
    [
        (1, "FATAL", "bad checksum", "logged a fatal error: bad checksum"),
        (1, "ERROR", "no route", "logged 1 error: no route"),
        (64, "ERROR", "", "logged 64 errors (--logs save shows the text)"),
    ],
)
def test_the_sentence_on_a_nodes_errors(count, level, message, text):
    assert NodeErrors(NODES[2], count, level, message).text == text


def test_a_line_that_may_not_be_saved_is_not_kept():
    summary = tally_of(error_at(0, text="password hunter2 is wrong"), may_quote=False).summary(0)
    assert (summary.message, summary.text) == ("", "logged 1 error (--logs save shows the text)")


def unlike_errors(level=LogLevel.ERROR):
    return lambda now: (error_at(now, pattern=round(1000 * now), level=level),)


@pytest.mark.heavy
@pytest.mark.usefixtures("simulation", "few_keys", "slow_polls")
@pytest.mark.parametrize("is_logging", [True, False])
async def test_errors_in_a_run_without_a_fault_are_one_note_and_no_warning(monkeypatch, is_logging):
    log_each_second(monkeypatch, unlike_errors() if is_logging else lambda now: ())
    async with SimulatedCluster() as cluster:
        ended = await run_command(f"{WRITE} --duration 6", cluster)
    assert (ended.exit_code, ended.stdout.partition(":")[0]) == (0, "passed")
    assert unwrapped(ended.stdout).count("errors, such as: page 20 is missing") == is_logging


@pytest.mark.heavy
@pytest.mark.usefixtures("simulation", "few_keys", "slow_polls")
@pytest.mark.parametrize(
    ("errors_at", "quote"),
    [
        (unlike_errors(LogLevel.FATAL), "after its restart, among them a fatal one: page 20 is missing"),
        (lambda now: (error_at(now),), "after its restart, such as: page 20 is missing"),
        (unlike_errors(), ""),
    ],
    ids=["fatal", "repeated", "passing"],
)
async def test_an_error_after_a_restart_is_quoted_if_it_is_fatal_or_goes_on(monkeypatch, errors_at, quote):
    log_each_second(monkeypatch, errors_at)
    async with SimulatedCluster() as cluster:
        ended = await run_command(f"{WRITE} --duration 7 --faults 'kill node:3 @1s for 1s'", cluster)
    assert quote in unwrapped(ended.stdout)
    assert ended.stdout.count("page 20") == bool(quote)
