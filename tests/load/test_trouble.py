"""The load says at once when something is amiss, so that the cluster is watched closely from then on."""

import pytest

from confman_tui.core.silence import LATE_FIRST_WRITE_S
from confman_tui.settings.scenarios import Target
from tests.support.load_runs import Book, plan, replace, run


class Listener(Book):
    """An observer that also keeps the reports of trouble."""

    def __init__(self):
        super().__init__()
        self.troubles: list[str] = []

    def trouble(self, what):
        self.troubles.append(what)


@pytest.mark.heavy
@pytest.mark.parametrize("workers", [0, 1])
@pytest.mark.parametrize(("write_share", "target"), [(1.0, Target.LEADER), (0.0, Target.ANY)])
def test_reports_of_failed_requests_are_rate_limited(engine, server, workers, write_share, target):
    server.control(mode="no_leader")
    engine.set_targets(server.url, (server.url,))
    listener = Listener()
    the_plan = replace(plan(users=20, seconds=0.6, write_share=write_share, target=target), workers=workers)
    outcome = run(engine, the_plan, history=listener)
    assert set(listener.troubles) == {"a request failed: 503 no leader"}
    assert len(listener.troubles) < outcome.failures, "at most one each 50 ms, of twenty users who try again and again"


@pytest.mark.heavy
@pytest.mark.parametrize("workers", [0, 1])
def test_a_request_without_an_answer_is_reported_while_it_waits(engine, server, workers):
    server.control(delay_s=LATE_FIRST_WRITE_S + 0.5)
    engine.set_targets(server.url, (server.url,))
    listener = Listener()
    outcome = run(engine, replace(plan(users=1, seconds=0.3), workers=workers), history=listener)
    assert outcome.failures == 0
    assert set(listener.troubles) == {"a request is stalled"}


@pytest.mark.heavy
def test_successes_and_a_wrong_key_are_not_reported_as_trouble(engine, server):
    engine.set_targets(server.url, (server.url,))
    listener = Listener()
    run(engine, plan(users=2, seconds=0.3), history=listener)
    assert [what for what in listener.troubles if "failed" in what] == []
    server.control(mode="no_content")
    outcome = run(engine, plan(users=2, seconds=0.3), history=listener)
    assert outcome.failures > 0
    assert [what for what in listener.troubles if "failed" in what] == []
