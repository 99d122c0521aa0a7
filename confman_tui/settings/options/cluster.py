"""Settings for the cluster's addresses, credentials and health polling."""
# ruff: noqa: RUF009 (the calls make dataclass fields, not defaults)

from dataclasses import dataclass
from functools import partial
from pathlib import Path

from confman_tui.core.secret import Secret
from confman_tui.core.silence import DEFAULT_FAST_POLL_S, DEFAULT_POLL_S, DEFAULT_POLL_TIMEOUT_S
from confman_tui.settings import values
from confman_tui.settings.command_table import (
    DEMO,
    LOAD_COMMANDS,
    LOAD_OR_WATCH,
    NEEDS_CLUSTER,
    POLLING_COMMANDS,
    WORKER,
)
from confman_tui.settings.faults.injection import parse_log_command
from confman_tui.settings.setting import setting
from confman_tui.systems import SYSTEMS, registry
from confman_tui.systems.interface import GRPC, HTTP

AUTO = "auto"
"""The value of ``--system`` and ``--protocol`` that requests detection."""

_parse_poll_time = values.seconds(0.02, 10.0, "20 ms to 10 s", default_unit="ms")

_option = partial(setting, "cluster")


def _in_ms(seconds: float) -> str:
    return f"{seconds * 1000:g}ms"


def _parse_system(text: str) -> str:
    """Parse ``--system`` without running any plug-in's code."""
    if text.strip().endswith(".py"):
        return registry.file_reference(values.parse_file_path(text))
    built_in = (AUTO, *SYSTEMS)
    return values.choice(built_in if text in built_in else (*built_in, *registry.installed()))(text)


def _parse_key_equals_value(text: str) -> tuple[str, str]:
    key, equals, value = values.text(text).partition("=")
    if not (key and equals):
        raise ValueError("must be KEY=VALUE, such as mount=kv, and the value can't contain a comma")
    return key.strip(), value.strip()


@dataclass(frozen=True, kw_only=True)
class ClusterOptions:
    """How to reach and poll the cluster. ``wait_s`` limits each wait for a leader, for workers, or for nodes to catch
    up. ``poll_s`` is the health polling interval, and ``poll_alert_s`` the shorter interval during incidents. With
    ``discover``, addresses that members advertise are used too; ``from_env`` reads other clients' variables."""

    host: str = _option(
        "--host URL", NEEDS_CLUSTER, "first endpoint to contact", values.urls, "http://127.0.0.1:6100", short="-H"
    )
    """The first endpoint, not yet normalised (`confman_tui.clients.addresses`)."""
    nodes: str | None = _option(
        "--nodes URL,URL,URL",
        NEEDS_CLUSTER | {WORKER},
        "one to nine endpoints, as URL or HOST:PORT (default: the system's usual ports on the host of --host)",
        values.urls,
        alias="--endpoints",
        listed=True,
    )
    """The comma-separated endpoints, not yet normalised; None: the default ports on the host of ``host``."""
    discover: bool = _option(
        "--discover",
        NEEDS_CLUSTER,
        "etcd and Consul: also use the addresses that the other members advertise; they receive your credentials",
    )
    api_key: Secret = _option(
        "--api-key KEY",
        NEEDS_CLUSTER | {WORKER},
        "Confman API key, or Consul or Vault token (default: Confman's development key); other users can see command "
        "lines, so prefer CONFMAN_BENCH_API_KEY",
        values.api_key,
        "confman_dev_abc123",
        secret=True,
        repr=False,
    )
    system: str = _option(
        "--system SYSTEM",
        NEEDS_CLUSTER | {DEMO, WORKER},
        f"the cluster's system: {', '.join(SYSTEMS)}, a plug-in's name or FILE.py, or auto to detect a built-in one",
        _parse_system,
        AUTO,
    )
    system_options: tuple[tuple[str, str], ...] = _option(
        "--system-option KEY=VALUE",
        NEEDS_CLUSTER,
        "an option of Vault (mount, version, namespace) or of a plug-in; repeatable",
        _parse_key_equals_value,
        many=True,
    )
    protocol: str = _option(
        "--protocol PROTOCOL",
        NEEDS_CLUSTER,
        "etcd: http (its JSON gateway), grpc, or auto: the gateway for the read, write and mixed scenarios, gRPC for "
        "other workloads and where the gateway does not work",
        values.choice((AUTO, HTTP, GRPC)),
        AUTO,
    )
    user: str | None = _option(
        "--user NAME",
        NEEDS_CLUSTER | {WORKER},
        "etcd user name; the password comes from CONFMAN_BENCH_PASSWORD or the settings file",
        values.text,
    )
    password: Secret | None = _option(
        "--password PASSWORD",
        NEEDS_CLUSTER | {WORKER},
        "password of --user",
        values.password,
        secret=True,
        env_only=True,
        in_file=True,
        repr=False,
    )
    cert_file: Path | None = _option(
        "--cert FILE",
        NEEDS_CLUSTER | {WORKER},
        "client certificate (PEM) for mutual TLS; see --key",
        values.parse_file_path,
    )
    key_file: Path | None = _option(
        "--key FILE",
        NEEDS_CLUSTER | {WORKER},
        "private key (PEM) of --cert (default: in the same file)",
        values.parse_file_path,
    )
    consistency: str | None = _option(
        "--consistency KIND",
        LOAD_COMMANDS,
        "read consistency: linearizable (the default) or serializable (etcd), consistent (the default), default or "
        "stale (Consul)",
        values.choice(tuple(dict.fromkeys(kind for one in SYSTEMS.values() for kind in one.facts.consistencies))),
    )
    ca_file: Path | None = _option(
        "--ca-file FILE",
        NEEDS_CLUSTER | {WORKER},
        "CA bundle (PEM) for https endpoints (default: SSL_CERT_FILE, else the system's CAs)",
        values.parse_file_path,
        alias="--cacert",
    )
    tls_server_name: str | None = _option(
        "--tls-server-name NAME",
        NEEDS_CLUSTER | {WORKER},
        "name that the nodes' certificates must have, such as server.dc1.consul (default: each endpoint's host)",
        values.parse_server_name,
    )
    from_env: bool = _option(
        "--from-env",
        NEEDS_CLUSTER | {WORKER},
        "take endpoints and credentials from the ETCDCTL_*, CONSUL_* or VAULT_* environment variables",
        flag_only=True,
    )
    max_connections: int | None = _option(
        "--max-connections N",
        LOAD_COMMANDS,
        "connections that a node accepts from one address; runs stay below it (default: 200 on Consul, like its "
        "http_max_conns_per_client; no limit elsewhere)",
        values.integer_parser(100, 1_000_000),
    )
    insecure: bool = _option(
        "--insecure",
        NEEDS_CLUSTER | {WORKER},
        "skip TLS certificate verification; a man in the middle can then read your credentials",
    )
    wait_s: float = _option(
        "--wait TIME",
        NEEDS_CLUSTER | {WORKER},
        "how long to wait for a leader, for workers or a master, and for nodes to catch up after a fault and before "
        "verification; if set, an election after a fault may take this long too",
        values.seconds(0.0, 3600.0, "0 to 1 h", allow_zero=True),
        "30s",
    )
    poll_s: float = _option(
        "--poll TIME", LOAD_OR_WATCH, "health polling interval, 20 ms to 10 s", _parse_poll_time, _in_ms(DEFAULT_POLL_S)
    )
    poll_alert_s: float = _option(
        "--poll-alert TIME",
        LOAD_OR_WATCH,
        "health polling interval during incidents; never longer than --poll",
        _parse_poll_time,
        _in_ms(DEFAULT_FAST_POLL_S),
    )
    poll_timeout_s: float = _option(
        "--poll-timeout TIME",
        POLLING_COMMANDS,
        "health check timeout; a slower node counts as unresponsive",
        _parse_poll_time,
        _in_ms(DEFAULT_POLL_TIMEOUT_S),
    )
    probe_s: float | None = _option(
        "--probe auto|off|TIME",
        LOAD_COMMANDS,
        "small writes that measure write downtime: auto (1/s when idle, none in a healthy run, 20/s during "
        "incidents), off, or one whenever no write was sent for TIME",
        values.probe_interval_parser(0.01, 10.0, "auto, off (or 0), or 10 ms to 10 s"),
        "auto",
    )
    """Seconds without a write before a probe write is sent to measure write downtime; 0: never; None: automatic."""
    logs: str = _option(
        "--logs MODE",
        LOAD_OR_WATCH,
        "the logs of your own nodes: events (show their lines, but save only the election events found in them), "
        "save (save the lines too, with any secrets in them) or off (read none)",
        values.choice(["events", "save", "off"]),
        "events",
    )
    log_cmd: str | None = _option(
        "--log-cmd CMD",
        LOAD_OR_WATCH,
        "command that prints a node's log as it grows, such as 'ssh {host} journalctl -fu etcd -n0 -o cat', with "
        "{host}, {port}, {number}, {index}, {member} or {name} (default: follow the output files of local nodes)",
        parse_log_command,
        repr=False,
    )
    no_metrics: bool = _option(
        "--no-metrics",
        POLLING_COMMANDS,
        "don't scrape the nodes' metrics (by default every 5 s, and every second during incidents)",
    )
