"""The errors that nodes log in a run, or after their restart, as the summary tells them."""

import asyncio

import pytest

from confman_tui.cluster.logged_errors import ErrorTally
from confman_tui.cluster.node_logs import LoggedError
from confman_tui.core.node_log import LogLevel
from confman_tui.observer.reader_messages import NodeReading, ReaderCommand
from tests.support.pages import unwrapped
from tests.support.simulation import connection
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.loop import simulated_now
from tests.support.simulation.model import NODES
from tests.support.simulation.session import run_command

WRITE = "--scenario write-1u --rate 2 --check-reads off"


def error_at(at, pattern=7, level=LogLevel.ERROR, text="page 20 is missing"):
    return LoggedError(NODES[2], pattern, level, text, f"ERR {text}", at, at)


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


def test_a_line_that_may_not_be_saved_is_not_kept():
    summary = tally_of(error_at(0, text="password hunter2 is wrong"), may_quote=False).summary(0)
    assert (summary.message, summary.text) == ("", "logged 1 error (--logs save shows the text)")


def reader_of_errors(is_logging, **changes):
    """Return a reader of the nodes that finds another error of the third node each second, while that is logging."""

    async def read(inbox, send_back):
        while True:
            try:
                message = await asyncio.wait_for(inbox.get(), 1.0)
            except TimeoutError:
                message = ReaderCommand({})
            if message is None:
                return
            now = simulated_now()
            errors = (error_at(now, pattern=round(1000 * now), **changes),) if is_logging() else ()
            send_back(NodeReading(now, (), (), 0, getattr(message, "request", 0), errors))

    return read


@pytest.mark.heavy
@pytest.mark.usefixtures("simulation", "few_keys", "slow_polls")
@pytest.mark.parametrize("is_logging", [True, False])
async def test_errors_in_a_run_without_a_fault_are_one_note_and_no_warning(monkeypatch, is_logging):
    monkeypatch.setattr(connection, "_read_nodes", reader_of_errors(lambda: is_logging))
    async with SimulatedCluster() as cluster:
        ended = await run_command(f"{WRITE} --duration 6", cluster)
    assert (ended.exit_code, ended.stdout.partition(":")[0]) == (0, "passed")
    assert unwrapped(ended.stdout).count("errors, such as: page 20 is missing") == is_logging


@pytest.mark.heavy
@pytest.mark.usefixtures("simulation", "few_keys", "slow_polls")
@pytest.mark.parametrize(("level", "is_quoted"), [(LogLevel.FATAL, True), (LogLevel.ERROR, False)])
async def test_a_fatal_error_after_a_restart_is_quoted_and_a_passing_one_is_not(monkeypatch, level, is_quoted):
    monkeypatch.setattr(connection, "_read_nodes", reader_of_errors(lambda: True, level=level))
    async with SimulatedCluster() as cluster:
        ended = await run_command(f"{WRITE} --duration 6 --faults 'kill node:3 @1s for 1s'", cluster)
    quote = "after its restart, among them a fatal one: page 20 is missing"
    assert (quote in unwrapped(ended.stdout)) is is_quoted
    assert ("page 20" in ended.stdout) is is_quoted
