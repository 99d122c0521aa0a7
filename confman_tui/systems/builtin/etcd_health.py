"""Parses etcd's health data, and defines its health checks and the limits from its FAQ and alerts (contrib/mixin)."""

import re
from collections.abc import Mapping
from typing import Any, Final

from confman_tui.core.nesting import parse_json
from confman_tui.systems.interface import JSON_HEADERS, HttpRequest, line
from confman_tui.systems.signs import DataHash, HashResponse, Sign, Signs
from confman_tui.systems.vitals import Alarm, HealthLimits, HealthSeries, Limit, Vitals, unsigned

REQUIRE_LEADER_HEADERS: Final = {**JSON_HEADERS, "Grpc-Metadata-Hasleader": "true"}
"""With these headers, a node without a leader fails a request at once instead of after 7 s. The load's serializable
reads and status requests are sent without them. Kubernetes sends them too, so that such a node cancels its watches."""
MEMBERS_REQUEST: Final = HttpRequest("POST", "/v3/cluster/member/list", b"{}", JSON_HEADERS)

SERIES: Final = HealthSeries(
    quota="etcd_server_quota_backend_bytes",
    peers="etcd_network_active_peers",
    member="etcd_server_id",
    pending="etcd_server_proposals_pending",
    failed_proposals="etcd_server_proposals_failed_total",
)
"""The names of etcd's Prometheus series with health data."""

_FREE_SPACE_ADVICE: Final = (
    "Run `etcdctl compact REVISION` and `etcdctl defrag --cluster`, or raise --quota-backend-bytes"
)
LIMITS: Final = HealthLimits(
    fsync_p99_ms=Limit(10, 500, "Give etcd a faster or dedicated disk: slow fsyncs delay writes and cause elections."),
    # A member rejects proposals while it has more than 5,000 committed entries to apply.
    lag_entries=Limit(5000, 5000, "Check the member's disk, CPU and network."),
    quota_share=Limit(0.8, 0.95, f"{_FREE_SPACE_ADVICE}. At the quota, etcd refuses all writes."),
    alarm_advice={
        "NOSPACE": f"{_FREE_SPACE_ADVICE}. Then run `etcdctl alarm disarm`.",
        "CORRUPT": "Replace the corrupt member or restore a snapshot. Then run `etcdctl alarm disarm`.",
    },
)

_ALARM_PATTERN: Final = re.compile(r"(?:memberID:\s*(\d{1,20})\s+)?alarm:\s*([A-Z_]{1,20})")
"""Such as ``memberID:8 alarm:NOSPACE``."""
_MAX_ERRORS: Final = 64


def vitals_of(status: Mapping[str, Any]) -> Vitals:
    """Parse the health data in a status response. All members' alarms are taken from its ``errors`` field, which needs
    no write to the Raft log."""
    errors = status.get("errors")
    matches = (
        [_ALARM_PATTERN.search(line(text, 100)) for text in errors[:_MAX_ERRORS]] if isinstance(errors, list) else []
    )
    return Vitals(
        version=line(status.get("version")),
        commit_index=unsigned(status.get("raftIndex")),
        applied_index=unsigned(status.get("raftAppliedIndex")),
        db_bytes=unsigned(status.get("dbSize")),
        db_in_use_bytes=unsigned(status.get("dbSizeInUse")),
        quota_bytes=unsigned(status.get("dbSizeQuota")),
        revision=unsigned(header.get("revision")) if isinstance(header := status.get("header"), dict) else None,
        alarms=tuple(Alarm(found[2], found[1] or "", found[2] in LIMITS.alarm_advice) for found in matches if found),
    )


def _asks_for_user(body: bytes) -> bool:
    return b"user name is empty" in body or b"permission denied" in body


def _lists_members(code: int, body: bytes) -> bool:
    """Return whether a member itself responded to `MEMBERS_REQUEST`. A gRPC proxy lists only itself, without an ID."""
    return b'"ID"' in body if code == 200 else b"etcdserver: " in body and _asks_for_user(body)


def _quorum_read_succeeded(code: int, body: bytes) -> bool | None:
    """Return whether a quorum confirmed the read; None if unclear. A permission error counts as success, as etcd checks
    permissions after the quorum. ``/health`` would test the same, but etcd 3.4 appends to the Raft log for it."""
    if (code == 200 and b'"header"' in body) or _asks_for_user(body):
        return True
    return False if code >= 500 and b"leader changed" not in body else None


def _health_endpoint_passed(code: int, body: bytes) -> bool | None:
    return code == 200 if b'"health"' in body and b"ALARM" not in body else None


def _parse_hash(body: bytes) -> HashResponse:
    response = dict(parse_json(body))
    return HashResponse(
        int(response.get("compact_revision", 0)), int(response["hash"]), int(response["header"]["revision"])
    )


_ANONYMOUS_HEADERS: Final = {"Grpc-Metadata-Grpcgateway-Accept": "application/json"}
"""Unless a request without a token has this key, etcd takes a certificate's common name for its user, and logs an error
if there is no such user. Over gRPC that is our certificate, and behind the gateway its own."""
_COUNT_UNUSED_KEY: Final = b'{"key":"YmVuY2gtaGVhbHRoLWNoZWNr","count_only":true}'
"""The body of a request that counts the unused key ``bench-health-check``."""
_COUNT_UNUSED_KEY_LOCALLY: Final = _COUNT_UNUSED_KEY.removesuffix(b"}") + b',"serializable":true}'
SIGNS: Final = Signs(
    without_user=_ANONYMOUS_HEADERS,
    serves=Sign(
        HttpRequest("POST", "/v3/kv/range", _COUNT_UNUSED_KEY, _ANONYMOUS_HEADERS | JSON_HEADERS),
        _quorum_read_succeeded,
    ),
    serves_without_status=Sign(HttpRequest("GET", "/health"), _health_endpoint_passed),
    responds=Sign(HttpRequest("GET", "/version"), lambda code, body: code == 200 and b'"etcdserver"' in body),
    # From 3.6 on, /version reads the database. The member list does not, but needs a free stream of the gateway.
    responds_otherwise=Sign(MEMBERS_REQUEST, _lists_members),
    has_leader=Sign(
        HttpRequest("POST", "/v3/kv/range", _COUNT_UNUSED_KEY_LOCALLY, _ANONYMOUS_HEADERS | REQUIRE_LEADER_HEADERS),
        lambda code, body: b"etcdserver: no leader" not in body,
    ),
    data_hash=DataHash(
        lambda revision: HttpRequest("POST", "/v3/maintenance/hashkv", b'{"revision":"%d"}' % revision, JSON_HEADERS),
        _parse_hash,
    ),
)
"""etcd's read-only health checks."""
