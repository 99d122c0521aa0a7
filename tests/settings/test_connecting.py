"""Endpoints and credentials from flags, contexts, and the variables of etcdctl and consul."""

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.settings import resolve, values
from confman_tui.settings.command_line import parse

FILE = """
nodes = "old.test:6100"
api-key = "old-key"
kill-cmd = "kill-old {host}"
tier = "large"

[contexts.prod]
endpoints = ["a.test:2379", "b.test:2379"]
cacert = "prod.pem"

[contexts.lab]
demo = true
"""


def resolved(line, **environ):
    parsed = parse(line.split())
    return resolve(parsed.command, parsed.flags, environ)


def settings(line, **environ):
    return resolved(line, **environ).settings


@pytest.fixture
def config(tmp_path):
    (tmp_path / "clusters.toml").write_text(FILE)
    return tmp_path / "clusters.toml"


@pytest.mark.parametrize(
    ("line", "nodes"),
    [
        ("--endpoints a.test:1,[::1]:2", "http://a.test:1,http://[::1]:2"),
        ("--endpoints=a.test:1 --cacert ca.pem", "https://a.test:1"),
        ("--nodes a.test:1 --tls-server-name etcd", "https://a.test:1"),
        ("--nodes https://a.test:1,b.test:1", "https://a.test:1,https://b.test:1"),
        ("--nodes http://a.test:1 --cacert ca.pem", "http://a.test:1"),
    ],
)
def test_host_and_port_get_a_scheme(line, nodes):
    assert settings(line).nodes == nodes


def test_variables_of_etcdctl_are_used_only_on_request():
    environ = {"ETCDCTL_ENDPOINTS": "a.test:2379", "ETCDCTL_USER": "root:se:cret", "ETCDCTL_CACERT": "ca.pem"}
    unasked = settings("", CONFMAN_BENCH_FROM_ENV="true", **environ)
    assert (unasked.nodes, unasked.user, unasked.ca_file) == (None, None, None)
    asked = resolved("--from-env", CONFMAN_BENCH_NODES="other.test:1", **environ)
    got = asked.settings
    assert (got.nodes, got.system, got.user, got.password) == ("https://a.test:2379", "etcd", "root", "se:cret")
    assert "se:cret" not in asked.explain() + str(got.to_redacted_dict())
    assert settings("--from-env --nodes b.test:1", **environ).nodes == "https://b.test:1"


def test_variables_of_consul(tmp_path):
    (tmp_path / "token").write_text("from-file\n")
    got = settings(
        "--from-env --system consul",
        ETCDCTL_ENDPOINTS="a.test:2379",
        CONSUL_HTTP_ADDR="c.test:8501",
        CONSUL_HTTP_SSL="true",
        CONSUL_HTTP_SSL_VERIFY="false",
        CONSUL_HTTP_TOKEN_FILE=str(tmp_path / "token"),
    )
    assert (got.nodes, got.api_key, got.insecure) == ("https://c.test:8501", "from-file", True)


@pytest.mark.parametrize(
    ("address", "ssl", "flags", "nodes"),
    [
        ("http://c.test:8500", "true", "", "https://c.test:8500"),
        ("HTTP://c.test:8500", "t", "", "https://c.test:8500"),
        ("https://c.test:8501", "F", "", "https://c.test:8501"),
        ("c.test", "T", "", "https://c.test"),
        ("c.test", "f", "", "http://c.test"),
        ("c.test:8500", "1", "--nodes a.test:1,http://b.test:1", "https://a.test:1,https://b.test:1"),
        ("c.test:8500", "", "--nodes a.test:1", "http://a.test:1"),
    ],
)
def test_consuls_tls_switch_holds_for_every_address(address, ssl, flags, nodes):
    assert settings(f"--from-env {flags}", CONSUL_HTTP_ADDR=address, CONSUL_HTTP_SSL=ssl).nodes == nodes


def test_variables_of_vault():
    environ = {"VAULT_ADDR": "https://v.test:8200", "VAULT_TOKEN": "hvs.x", "VAULT_CACERT": "ca.pem"}
    asked = resolved("--from-env --system-option mount=kv", VAULT_NAMESPACE="admin/", VAULT_SKIP_VERIFY="f", **environ)
    got = asked.settings
    assert (got.system, got.nodes, got.api_key, got.insecure) == ("vault", "https://v.test:8200", "hvs.x", False)
    assert (got.ca_file.name, dict(got.system_options)) == ("ca.pem", {"namespace": "admin/", "mount": "kv"})
    assert "hvs.x" not in asked.explain() + str(got.to_redacted_dict())
    assert settings("--from-env", VAULT_TOKEN="t").nodes == "https://127.0.0.1:8200"
    assert settings("--from-env --nodes a.test:8200", VAULT_ADDR="https://v.test").nodes == "https://a.test:8200"
    assert settings("--from-env", CONSUL_HTTP_ADDR="c.test:8500", **environ).system == "consul"


def test_etcdctls_switches_take_single_letters_and_hold_for_flags():
    got = settings("--from-env --host a.test:2379", ETCDCTL_INSECURE_TRANSPORT="f", ETCDCTL_USER="a:b")
    assert (got.host, got.insecure) == ("https://a.test:2379", False)
    assert settings("--from-env", ETCDCTL_INSECURE_SKIP_TLS_VERIFY="t").insecure


def test_a_context_does_not_inherit_what_belongs_to_another_cluster(config):
    got = settings(f"--config {config} --context prod", CONFMAN_BENCH_NODES="other.test:1")
    assert (got.nodes, got.context, got.tier) == ("https://a.test:2379,https://b.test:2379", "prod", "large")
    assert got.api_key != "old-key"
    assert "kill-old" not in str(got.to_redacted_dict())
    assert settings(f"--config {config} --context prod", CONFMAN_BENCH_API_KEY="mine").api_key == "mine"
    assert settings(f"--config {config} --context lab").demo


def test_a_named_cluster_overrides_the_default_context(config):
    config.write_text('context = "prod"\n' + FILE)
    assert settings(f"--config {config}").context == "prod"
    for flag in ("--demo", "--nodes x.test:1"):
        got = settings(f"--config {config} {flag}")
        assert (got.context, got.ca_file) == (None, None)


@pytest.mark.parametrize(
    ("line", "environ", "message"),
    [
        ("--from-env", {}, "export ETCDCTL_ENDPOINTS or CONSUL_HTTP_ADDR"),
        ("--from-env", {"ETCDCTL_USER": "a:b", "CONSUL_HTTP_TOKEN": "t"}, "add --system"),
        ("--from-env", {"CONSUL_HTTP_TOKEN_FILE": "missing"}, "CONSUL_HTTP_TOKEN_FILE: the file can't be read"),
        ("--from-env", {"CONSUL_HTTP_TOKEN": "t", "CONSUL_CAPATH": "x"}, "CONSUL_CAPATH is not supported"),
        ("--from-env", {"ETCDCTL_USER": "a:b", "ETCDCTL_AUTH_JWT_TOKEN": "t"}, "AUTH_JWT_TOKEN is not supported"),
        ("--context prd", {}, "choose from prod, lab"),
        ("--context prod --demo", {}, "each choose a cluster"),
        ("--config missing.toml", {}, "--config: 'missing.toml' can't be read"),
        ("--tls-server-name https://a", {}, "without scheme or port"),
        ("capacity --scenario all", {}, "one scenario"),
        ("drill --demo --rate 100,200", {}, "takes one value"),
        ("--rate 100,200 --users 1,2", {}, "both name several values"),
        ("--rate 400,200,100", {}, "ascending"),
        ("--rate 1,500", {}, "can mean 1500 or 1.5"),
    ],
)
def test_refusals(config, line, environ, message):
    with pytest.raises(UsageError, match=message):
        settings(f"--config {config} {line}", **environ)


@pytest.mark.parametrize(
    "text", ["contexts = 1", "[contexts]\nnodes = 'a:1'", "[contexts.a]\ncontext = 'a'", "[contexts.a]\nnode = 'a:1'"]
)
def test_a_malformed_context_names_the_file(config, text):
    config.write_text(text)
    with pytest.raises(UsageError, match=config.name):
        settings(f"--config {config}")


def test_a_comma_in_a_rate_is_decimal_or_separates_steps():
    texts = ("2,5", "500/s", "100,200,400", "50,100", "500,1000", "1, 2")
    assert list(map(values.parse_rates, texts)) == [(2.5,), (500,), (100, 200, 400), (50, 100), (500, 1000), (1, 2)]
    assert list(map(values.parse_rates, ("20,40", "50,25", "0,75", "1,25"))) == [(20, 40), (50.25,), (0.75,), (1.25,)]


@pytest.mark.parametrize("text", ["50,75", "50,75/s"])
def test_two_plausible_rates_that_are_also_a_decimal_are_refused_with_both_spellings(text):
    with pytest.raises(ValueError, match=r"write 50\.75, or '50, 75' for a series"):
        values.parse_rates(text)
