"""A third party's locustfile, which subclasses our users and listens to their events, under stock Locust."""

import json
import os
import subprocess
import sys

import pytest

from tests.support.hostile_servers import HostileServer, http
from tests.support.waiting import DEADLINE_S

pytestmark = pytest.mark.heavy

LOCUSTFILE = """
import json
import gevent
from locust import events
from locust.contrib.fasthttp import FastResponse
from confman_tui.load import users
from confman_tui.measurement.plan import LOCUST_ROWS

seen = []

class Mine(users.WriteUser):
    network_timeout = connection_timeout = 30
    default_headers = {"X-Team": "storage"}
    %s

    def context(self):
        return {"user": self}

    def is_answered_by(self, body):
        return super().is_answered_by(body) and self.write.key.encode() in body and b"unwanted" not in body

@events.request.add_listener
def listen(name, response, response_length, context, exception, url, start_time, node, **_):
    user = context["user"]
    assert isinstance(response, FastResponse) and name == LOCUST_ROWS["put"][1]
    assert (user.node, user.failure, user.write, user.late_s, user.due) == (node, exception, None, 0, 0)
    assert response_length == len(response.content or b"") == len(response.text or "")
    assert response.request.method == "PUT" and response.request.body
    assert b"".join(response) == (response.content or b"")
    assert response.isclosed() and not response.readline() and not list(response.iter_content())
    if response:
        assert [name for name in dir(FastResponse) if name[0] != "_" and not hasattr(response, name)] == []
    seen.append([
        response.status_code,
        response.ok and response.json()["value"],
        response.headers and response.headers.get("X-TRACE"),
        exception is not None,
        user.redirect and response.url.startswith(user.redirect.node),
        {cookie.name: cookie.value for cookie in response.cookies},
    ])
    if len(seen) == %d:
        print(json.dumps(seen))
        gevent.spawn(user.environment.runner.quit)
"""


def events_of(folder, host, count, attributes=""):
    (folder / "locustfile.py").write_text(LOCUSTFILE % (attributes, count))
    done = subprocess.run(
        [sys.executable, "-m", "locust", "--headless", "--only-summary", "-u", "1", "-t", "20", "--host", host],
        env={**os.environ, "BENCH_API_KEY": "key", "BENCH_NAMESPACES": "bench"},
        cwd=folder,
        capture_output=True,
        text=True,
        timeout=2 * DEADLINE_S,
    )
    assert "Traceback" not in done.stderr
    return json.loads(done.stdout)


def test_listeners_get_a_response_for_every_kind_of_result(tmp_path):
    def respond(asked):
        responses = [
            http(200, asked.entry("first"), "X-Trace: 1", "Set-Cookie: a=1", "Set-Cookie: b=2; Path=/"),
            http(200, asked.entry("unwanted")),
            http(500, b"broken", "Content-Type: text/plain"),
            http(307, b"", f"Location: {leader.url}/"),
            b"not HTTP\r\n\r\n",
        ]
        return [responses[(len(node.asked) - 1) % len(responses)]]

    with HostileServer(lambda asked: [http(200, asked.entry("moved"))]) as leader, HostileServer(respond) as node:
        assert events_of(tmp_path, node.url.replace("//", "//a:b@"), 5) == [
            [200, "first", "1", False, None, {"a": "1", "b": "2"}],
            [200, "unwanted", None, True, None, {}],
            [500, False, None, True, None, {}],
            [200, "moved", None, False, True, {}],
            [0, False, None, True, None, {}],
        ]
    assert {(one.headers["x-team"], one.headers["authorization"]) for one in node.asked} == {("storage", "Basic YTpi")}


def test_a_subclass_can_set_a_proxy_and_a_longer_timeout(tmp_path):
    with HostileServer(lambda asked: [2.2, http(502)]) as proxy, HostileServer(lambda asked: []) as node:
        ((status, *_),) = events_of(tmp_path, node.url, 1, f"proxy_host, proxy_port = '127.0.0.1', {proxy.port}")
    assert status == 502
    assert proxy.asked[0].path.startswith(f"{node.url}/api/")
    assert not node.asked
