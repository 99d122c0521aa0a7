"""The redirects that a locustfile's clients follow. The oracle is what the servers were asked."""

from types import SimpleNamespace

import pytest

from confman_tui.clients.failure_causes import Cause
from confman_tui.core.clock import now
from confman_tui.load.locust_support.locust_setup import prepare_locust
from confman_tui.settings.scenarios import ReadRouting
from tests.support.hostile_servers import HostileServer, honest, http
from tests.support.locustfile_runs import run_locustfile, work_in
from tests.support.odd_servers import free_port
from tests.support.waiting import DEADLINE_S

EVERY_WAY = """
class Client({user_class}):
    max_redirects = 3
    @task
    def work(self):
        client = self.client
        client.max_redirects = 3
        client.base_url = "{follower}"
        for path in ("/served", "/twice", "/unavailable", "/closed", "/loop", "/direct"):
            client.put(path, data="v")
        with client.put("/checked", data="v", catch_response=True) as response:
            response.failure("not as expected")
        with self.rest("PUT", "/rest", json=dict(value="v")):
            pass
        client.put("/unfollowed", data="v", allow_redirects=False)
        client.put("{closed}/refused", data="v")
        open(f"done-{{os.getpid()}}", "w").close()
        time.sleep(600)
"""
WRITING = """
class Client(FastHttpUser):
    @task
    def work(self):
        self.client.put("/served", data="v")
        finish(self)
"""


@pytest.fixture(autouse=True)
def own_folder(tmp_path, monkeypatch):
    work_in(tmp_path, monkeypatch)


@pytest.fixture
def cluster():
    """A follower that answers all but ``/direct`` with a 307, and a leader whose response depends on the path."""
    closed = f"http://127.0.0.1:{free_port()}"

    def lead(asked):
        if asked.path == "/twice":
            return [http(307, b"", "Location: /served")]
        if asked.path == "/loop":
            return [http(307, b"", "Location: /loop")]
        if asked.path == "/unavailable":
            return [http(503)]
        return honest(asked) if asked.path.startswith("/api/") else [http(200, b"{}")]

    def follow(asked):
        if asked.path == "/direct":
            return [http(200)]
        target = closed if asked.path == "/closed" else leader.url
        return [http(307, b"", f"Location: {target}{asked.path}")]

    with HostileServer(lead) as leader, HostileServer(follow) as follower:
        yield SimpleNamespace(leader=leader, follower=follower, closed=closed)


@pytest.mark.heavy
@pytest.mark.parametrize(("user_class", "workers"), [("HttpUser", 1), ("FastHttpUser", 2)])
def test_each_request_that_followed_a_redirect_counts_once_however_it_ended(cluster, tmp_path, user_class, workers):
    follower = cluster.follower
    source = EVERY_WAY.format(user_class=user_class, follower=follower.url, closed=cluster.closed)
    if user_class == "HttpUser":  # older versions of Locust give it no `rest`
        source = source.replace('self.rest("PUT", "/rest",', 'client.put("/rest", catch_response=True,')
    outcome = run_locustfile(
        source,
        [cluster.leader.url, follower.url, cluster.closed],
        users=workers,
        workers=workers,
        until=lambda: len(list(tmp_path.glob("done-*"))) == workers,
    ).outcome
    followed = [asked for asked in follower.asked if asked.path not in ("/direct", "/unfollowed")]
    assert outcome.redirected == len(followed) == 7 * workers
    assert outcome.per_node == {follower.url: len(follower.asked), cluster.closed: workers}
    assert outcome.failures_by_cause[Cause.REFUSED] == 2 * workers
    refused_at = {error.node for error in outcome.client_errors if error.cause is Cause.REFUSED}
    assert refused_at == {cluster.closed}
    assert (outcome.redirect_p50_us, outcome.redirect_max_us) == (None, None)


@pytest.mark.heavy
@pytest.mark.parametrize(("reads", "redirects"), [(ReadRouting.ALL, 2), (ReadRouting.LEADER, 0)])
def test_reads_at_the_leader_spares_the_writes_their_redirects(cluster, reads, redirects):
    outcome = run_locustfile(WRITING, [cluster.leader.url, cluster.follower.url], users=4, reads=reads).outcome
    assert outcome.redirected == len(cluster.follower.asked) == redirects
    assert outcome.requests == len(cluster.leader.asked) == 4


@pytest.mark.heavy
def test_our_own_users_in_a_locustfile_also_report_what_their_redirects_took(cluster):
    source = """
    from confman_tui.load import users
    class Writer(users.WriteUser):
        network_timeout = 60
    """
    nodes = [cluster.follower.url, cluster.leader.url]  # the engine takes the follower for the leader
    outcome = run_locustfile(source, nodes, until=lambda: len(cluster.leader.asked) > 2).outcome
    assert 0 < outcome.redirected == outcome.requests <= len(cluster.follower.asked)
    assert outcome.redirect_p50_us > 0


def test_a_redirect_counts_for_the_warm_up_if_its_request_does():
    prepare_locust()
    from confman_tui.features.locustfiles.load.meter import Meter

    meter = Meter(lambda request: False)
    started = now()
    meter.begin(started, warmup_s=DEADLINE_S)
    for began in (started, started, started + 2 * DEADLINE_S):
        meter.recorder.on_request("PUT", 1.0, began=began, is_redirected=True)
    second, _ = meter.close_second(now(), 1, 0.0)
    assert (second.of_warmup.redirected, second.redirected) == (2, 1)


@pytest.mark.parametrize("redirect_us", ["5", -1, 2**60, float("nan")])
def test_an_event_that_the_file_made_up_is_no_redirect(redirect_us):
    prepare_locust()
    from confman_tui.features.locustfiles.load.meter import Meter

    meter = Meter(lambda request: False)
    meter.on_request("PUT", "put", 1.0, 0, response=SimpleNamespace(history=[1]), redirect_us=redirect_us)
    second, _ = meter.close_second(now(), 1, 0.0)
    assert (second.requests, second.redirected) == (1, 0)
