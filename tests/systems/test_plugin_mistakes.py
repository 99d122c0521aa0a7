"""A mistake in a plug-in is named as such, and not blamed on the store or on this program."""

import json
import re

import pytest

from confman_tui.clients.key_by_key import KeyByKeyClient, WrittenKeys
from confman_tui.core.errors import ConfmanTuiError
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import Access, Account
from confman_tui.systems.plugins.guard import PluginCallError
from confman_tui.systems.registry import file_reference
from confman_tui.workloads.data import lagging_reads, round_trip
from tests.support.plugins import COMPLETE, odd_store, plugin_flags
from tests.support.program import StartedProgram, run

RUN = ["--headless", "--json", "--duration", "1s", "--poll-timeout", "5s", "--scenario"]
GET = "(yield Request('POST', '/kv', json={'get': key}))"
NEXT_LINE = len(COMPLETE.splitlines()) + 1


@pytest.fixture(scope="module")
def servers():
    with odd_store() as store:
        yield store


@pytest.fixture
def store(servers):
    servers.keyed, servers.stuck = False, set()
    yield servers
    assert list(servers.data) == ["mine"]


def reference(folder, methods):
    (file := folder / "store.py").write_text(f"{COMPLETE}    {methods}\n")
    return file_reference(file)


async def try_round_trip(store, folder, methods):
    access = Access(reference(folder, methods))
    async with KeyByKeyClient(WrittenKeys(), "", nodes=store.urls, access=access) as client:
        await round_trip.check_round_trip(client, lambda: store.urls[0])


async def test_a_sound_plugin_passes_the_round_trip(store, tmp_path):
    await try_round_trip(store, tmp_path, "pass")


@pytest.mark.parametrize(
    ("method", "said"),
    [
        (f"def get(self, key): return {GET}.text", """get after put: expected '{"test".*got '{"value": """),
        (f"def get(self, key): return {GET}.json()['Valeu']", f"store.py, line {NEXT_LINE}, in get: KeyError: 'Valeu'"),
        (f"def get(self, key): return {GET}.json()", f"line {NEXT_LINE}, in get: TypeError: it returns dict, not str"),
        ("def put(self, key, value): return Request('POST', '/x', json={})", "put: expected success, got 400"),
        ("def keys(self, prefix): return (yield Request('POST', '/kv', json={'list': '?'})).json()", "keys after put"),
        ("def outcome(self, response): return Outcome.OKAY", f"line {NEXT_LINE}, in outcome: AttributeError"),
        ("def outcome(self, response): return super().outcome(response)", "expected Outcome.CONFLICT, got status 409"),
        ("def swap(self, key, revision, value): return self.put(key, value)", "in revision: KeyError"),
        ("def revision(self, response): return 0", "revision after get"),
        ("def put_many(self, values): return Request('POST', '/kv', json={'put': {}})", "get after put_many"),
    ],
)
async def test_the_round_trip_shows_the_mistake_and_leaves_nothing(store, tmp_path, monkeypatch, method, said):
    monkeypatch.setattr(round_trip, "_RETRY_DELAYS_S", (0.0,))
    monkeypatch.setattr(lagging_reads, "REREAD_S", 0.0)
    with pytest.raises(ConfmanTuiError, match=said) as raised:
        await try_round_trip(store, tmp_path, method)
    assert raised.value.exit_code == 2


def test_an_exception_never_shows_a_secret(tmp_path):
    methods = "def headers(self, secret): return int(secret)\n    def login(self, user, password): yield int(password)"
    system = SYSTEMS[reference(tmp_path, methods)]
    for call in (lambda: system.headers("hunter2"), lambda: system.login(Account("me", "hunter2"))):
        with pytest.raises(PluginCallError, match=r"store\.py, line .*ValueError") as raised:
            call()
        assert "hunter2" not in str(raised.value)


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("command", "method", "said"),
    [
        ([*RUN, "write-1u"], f"def get(self, key): return {GET}.json()['value'] and 'x'", "get after put: expected"),
        ([*RUN, "write-1u"], f"def get(self, key): return {GET}.json()['Valeu']", "in get: KeyError"),
        (["status"], "def outcome(self, response): return Outcome.OKAY", "in outcome: AttributeError"),
        (["status"], "def headers(self, secret): return self.options['prefix']", "in headers: KeyError"),
    ],
)
def test_the_program_ends_with_one_line(store, tmp_path, command, method, said):
    flags = plugin_flags(tmp_path, f"{COMPLETE}    {method}\n", store.urls)
    done = run([*command, *flags], tmp_path, CONFMAN_BENCH_API_KEY="secret")
    assert (done.returncode, said in done.stderr.splitlines()[-1]) == (2, True), done.stderr


@pytest.mark.heavy
def test_an_exception_during_the_load_fails_the_run_and_is_no_downtime(store, tmp_path):
    source = COMPLETE + (
        "    def put(self, key, value):\n"
        "        if __import__('os').path.exists('now'): raise KeyError('mine')\n"
        "        return Request('POST', '/kv', json={'put': {key: value}})\n"
    )
    program = StartedProgram(
        [*RUN, "write-10u", "--duration", "2s", *plugin_flags(tmp_path, source, store.urls)], tmp_path
    )
    try:
        program.wait_said(" started")
        (tmp_path / "now").touch()
        assert program.wait_end() == 2, program.said()
    finally:
        program.process.kill()
    assert re.search(rf"store\.py, line {NEXT_LINE + 1}, in put: KeyError", program.said())
    assert json.loads(program.output.read_text())["scenarios"][0]["outages"] == []


@pytest.mark.heavy
@pytest.mark.parametrize("attribute", ["reads_need_leader = False", "leader_only = True"])
def test_a_store_that_serves_only_on_the_leader_passes(store, tmp_path, attribute):
    store.stuck = {1, 2}
    done = run([*RUN, "mixed-10u", *plugin_flags(tmp_path, f"{COMPLETE}    {attribute}\n", store.urls)], tmp_path)
    assert done.returncode == 0, done.stderr
    (row,) = json.loads(done.stdout)["scenarios"]
    assert (row["failures"], [one["check"] for one in row["findings"] if one["check"] == "end state"]) == (0, [])
    assert row["verification"]["checked"] >= row["writes_ok"] > 0


@pytest.mark.heavy
def test_a_lost_request_at_the_start_does_not_end_the_program(store, tmp_path, monkeypatch):
    respond, listings = store.respond, []

    def lose_listings(node, path, token, call):
        """Those that check the credentials and look for leftovers begin with the same prefix."""
        if "list" in call:
            listings.append(call["list"])
            if call["list"] == listings[0] and listings.count(listings[0]) in (1, 3):
                raise ConnectionError
        return respond(node, path, token, call)

    monkeypatch.setattr(store, "respond", lose_listings)
    done = run([*RUN, "write-1u", *plugin_flags(tmp_path, COMPLETE, store.urls)], tmp_path)
    assert (done.returncode, listings.count(listings[0]) > 3) == (0, True), done.stderr


@pytest.mark.heavy
def test_a_read_after_a_conflict_is_parsed_with_its_own_key(store, tmp_path):
    store.keyed = True
    flags = plugin_flags(tmp_path, f"{COMPLETE}    def get(self, key): return {GET}.json()[key]\n", store.urls)
    done = run([*RUN, "cas-10u", "--workers", "2", *flags], tmp_path)
    assert done.returncode == 0, done.stderr
    (row,) = json.loads(done.stdout)["scenarios"]
    assert (row["failures"], row["reads_ok"] > 0) == (0, True)
