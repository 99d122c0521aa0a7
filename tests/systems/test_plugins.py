"""Loading plug-ins, and how their results are understood."""

import pytest

from confman_tui.clients.metrics.exposition import parse
from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.plugin import Member, Plugin
from confman_tui.settings import resolve
from confman_tui.systems import SYSTEMS, supports
from confman_tui.systems.builtin.vault import Vault
from confman_tui.systems.interface import Meaning, StatusError
from confman_tui.systems.plugins.adapter import PluginSystem, member_list, reports_contacts
from confman_tui.systems.registry import file_reference, reference
from tests.support.plugins import EXAMPLE, MINIMAL


def load(folder, source, **options):
    (file := folder / "my store.py").write_text(source)
    return SYSTEMS[reference(file_reference(file), options)]


def test_the_manuals_example_is_short_and_loads(tmp_path):
    assert len(EXAMPLE.splitlines()) <= 80
    assert load(tmp_path, EXAMPLE, api="v3 beta").status_request.path == "/v3%20beta/maintenance/status"


@pytest.mark.parametrize(
    ("source", "said"),
    [
        ("x = 1\ndef (", r"SyntaxError.*line 2"),
        ("\nimport no_such_module", r"No module named 'no_such_module' \(.*my store.py, line 2\)"),
        ("raise SystemExit(0)", "SystemExit"),
        ("x = 1", "expected one subclass of confman_tui.plugin.Plugin, found 0"),
        (MINIMAL + "class Other(Plugin): ...", "found 2"),
        (MINIMAL.replace("def delete", "def remove"), "Odd lacks delete"),
        (MINIMAL + "    def get(self, key): return Request('GET', key)", "get must get its response by"),
        (
            MINIMAL + "    def put(self, key, value): return 'PUT', key",
            "line 2., in put: TypeError: expected a Request",
        ),
        (MINIMAL + "    def __init__(self): raise PluginError('no table')", "py: no table$"),
        (MINIMAL + "    def get_own_copy(self, key): return Request('GET', key)", "get_own_copy must get its"),
        (MINIMAL + "    leader_only = get_reads_own_copy = True", "contradict each other"),
        (MINIMAL + "    metrics = {'speed': 'x'}", "metrics has speed"),
        (MINIMAL + "    def swap(self, key, revision, value): ...", "swap needs revision"),
    ],
)
def test_a_broken_plugin_gives_one_line(tmp_path, source, said):
    with pytest.raises(UsageError, match=said) as raised:
        load(tmp_path, source)
    assert "\n" not in str(raised.value)


def test_an_unknown_option_names_the_known_ones(tmp_path):
    with pytest.raises(UsageError, match=r"--system-option tabel: my store.py takes table"):
        load(tmp_path, MINIMAL, tabel="x")
    with pytest.raises(UsageError, match="etcd takes no options"):
        SYSTEMS[reference("etcd", {"mount": "kv"})]


def test_entry_points_are_loaded_only_when_they_are_named(tmp_path, monkeypatch):
    (tmp_path / "odd_plugin.py").write_text(MINIMAL)
    (info := tmp_path / "odd-1.dist-info").mkdir()
    (info / "METADATA").write_text("Name: odd\nVersion: 1\n")
    (info / "entry_points.txt").write_text("[confman_tui.systems]\nodd_kv = odd_plugin:Odd\nbroken = no_such:Thing\n")
    monkeypatch.syspath_prepend(tmp_path)
    assert SYSTEMS[resolve("status", {"system": "odd_kv"}, {}).settings.system].facts.title == "Odd"
    with pytest.raises(UsageError, match="--system broken: ModuleNotFoundError"):
        SYSTEMS["broken"]
    with pytest.raises(UsageError, match="did you mean broken"):
        resolve("status", {"system": "brokn"}, {})


def test_a_file_may_implement_the_system_protocol(tmp_path):
    system = load(tmp_path, "from confman_tui.systems.builtin.consul import Consul\nclass Mine(Consul): ...")
    assert supports(system, "list")


@pytest.mark.parametrize(
    ("status", "body", "meaning", "not_done"),
    [
        (204, b"", Meaning.DONE, False),
        (200, b'{"error": 1}', Meaning.NOT_REPLICATED, False),
        (202, b"", Meaning.NOT_REPLICATED, False),
        (500, b"", Meaning.NOT_REPLICATED, False),
        (400, b"", Meaning.REJECTED, True),
    ],
)
def test_only_a_clear_refusal_counts_as_not_applied(tmp_path, status, body, meaning, not_done):
    assert load(tmp_path, MINIMAL).outcome(status, body)[:2] == (meaning, not_done)


def test_an_exception_in_status_names_its_line(tmp_path):
    reader = load(tmp_path, MINIMAL).status_reader()
    with pytest.raises(StatusError, match=r"my store\.py, line 9, in status: KeyError: 'leader'"):
        reader.status(200, b"{}")
    assert reader.status(200, b'{"leader": "a", "leads": true}').leads


def test_vault_requests_its_version_once_and_reports_a_seal():
    reader = SYSTEMS["vault"].status_reader()
    standby = b'{"ha_enabled": true, "is_self": false, "leader_address": "http://a:8200"}'
    assert reader.status(200, standby) is None
    assert reader.status(200, b'{"version": "2.0.1"}').version == "2.0.1"
    assert reader.status(200, standby).version == "2.0.1"
    assert reader.status(503, b'{"errors":["Vault is sealed"]}') is None, "the seal's status must not be the cached one"
    sealed = reader.status(200, b'{"initialized": true, "sealed": true}')
    assert (sealed.ready, sealed.detail) == (False, "sealed")


@pytest.mark.parametrize("mount", ["../sys", "a?b", ""])
def test_vault_refuses_a_mount_that_is_no_path(mount):
    with pytest.raises(UsageError, match="mount must be"):
        SYSTEMS[reference("vault", {"mount": mount})]


def test_only_vaults_secrets_are_requested_in_its_namespace():
    system = SYSTEMS[reference("vault", {"namespace": "admin/team/", "version": "2"})]
    for request in (
        system.read("bench-a", "k").request,
        system.delete("bench-a", "k"),
        system.swap("bench-a", "k", 1, "v"),
    ):
        assert request.headers["X-Vault-Namespace"] == "admin/team"
    assert not system.status_request.headers
    assert not system.members_request.headers
    with pytest.raises(UsageError, match="namespace must be"):
        SYSTEMS[reference("vault", {"namespace": "a\r\nb"})]


def test_members_without_ids_are_counted():
    listed = member_list([Member(id="a"), Member(), Member(voter=False)])
    assert (listed.members, listed.count.members, listed.count.voters) == ((), 3, 2)
    with pytest.raises(ClusterError, match="no voter"):
        member_list([Member(voter=False)])


def test_metrics_in_seconds_become_milliseconds(tmp_path):
    system = load(tmp_path, MINIMAL + "    metrics_path, metrics = '/m', {'flushes': 'sync_seconds'}")
    flushes = parse(
        b"# TYPE sync_seconds summary\nsync_seconds_sum 0.5\nsync_seconds_count 2\n", system.metrics.series
    ).timing("flushes")
    assert (flushes.count, flushes.total_ms) == (2, 500)


def test_a_plug_in_is_not_asked_whether_it_supports_a_method_that_is_newer_than_it():
    class Released(Vault):
        follower_contacts = Plugin.follower_contacts

        def supports(self, method):
            return method not in ("login", "put_many")

    assert not reports_contacts(PluginSystem("released", Released()))
    assert reports_contacts(PluginSystem("vault", Vault()))
