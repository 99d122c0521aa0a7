"""Reads Consul's health data, and defines its health checks and the replication lag limit of its autopilot."""

import re
from collections.abc import Mapping
from typing import Any, Final

from confman_tui.core.nesting import parse_json
from confman_tui.systems.interface import HttpRequest, line
from confman_tui.systems.members import MemberList, RaftMember
from confman_tui.systems.signs import PublicIdentity, Sign, Signs
from confman_tui.systems.vitals import HealthLimits, HealthSeries, Limit, Vitals, unsigned

SERIES: Final = HealthSeries(
    hints={
        415: 'set telemetry.prometheus_retention_time (such as "60s") in the agent\'s configuration and restart it',
        403: "use a token with agent:read",
    }
)
"""Names no Prometheus series for health data, only advice for a failed metrics scrape, by HTTP status."""
LIMITS: Final = HealthLimits(
    lag_entries=Limit(250, 250, "Check the server's disk, CPU and network (the limit is autopilot's MaxTrailingLogs).")
)


def vitals_of(version: str, raft: Mapping[str, Any]) -> Vitals:
    """Return a server's version, and its positions in the log from the ``raft`` section of its statistics."""
    return Vitals(
        version,
        commit_index=unsigned(raft.get("commit_index")),
        applied_index=unsigned(raft.get("applied_index")),
        last_log_index=unsigned(raft.get("last_log_index")),
    )


def failed_servers(autopilot_health: bytes) -> tuple[str, ...]:
    """Return the IDs of the servers that gossip reports as not alive. Raises ValueError, KeyError or TypeError."""
    servers = parse_json(autopilot_health)["Servers"]
    return tuple(line(server["ID"]) for server in servers if server["SerfStatus"] != "alive")


def _servers_in_status(body: bytes) -> MemberList:
    """Parse the servers from ``/v1/agent/self``. They are named by address, as that response has no node names."""
    servers = _RAFT_SERVER_PATTERN.findall(parse_json(body)["Stats"]["raft"]["latest_configuration"])
    return MemberList(tuple(RaftMember(line(id_), line(at), line(at), vote == "Voter") for vote, id_, at in servers))


_RAFT_SERVER_PATTERN: Final = re.compile(r"Suffrage:(\w+) ID:(\S+) Address:([^\s}]+)")
"""One server in a Raft configuration, such as
``{Suffrage:Voter ID:6048135c-01b1-f64c-dca8-c4af8788393d Address:127.0.0.1:8313}``."""
SIGNS: Final = Signs(
    # The catalog is filtered by a token's permissions, but never refused.
    serves=Sign(
        HttpRequest("GET", "/v1/catalog/node/bench-health-check?consistent"),
        lambda code, _: {200: True, 500: False}.get(code),
    ),
    responds=Sign(HttpRequest("GET", "/v1/status/leader"), lambda code, body: code == 200 and body.startswith(b'"')),
    members_in_status=_servers_in_status,
    public_identity=PublicIdentity(
        HttpRequest("GET", "/v1/status/peers"), lambda body: tuple(map(line, parse_json(body)))
    ),
)
"""Consul's read-only health checks."""
