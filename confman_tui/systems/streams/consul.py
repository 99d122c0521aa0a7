"""Implements watches and leases for Consul, with blocking queries and sessions."""

import json
from base64 import b64decode, b64encode
from urllib.parse import quote
from uuid import UUID

from confman_tui.systems.interface import HttpRequest
from confman_tui.systems.streams.interface import (
    Call,
    CallResponse,
    Changes,
    GrantedLease,
    LeaseState,
    whole,
    written_number,
)

_QUERY_BY_CONSISTENCY = {"": "&stale", "stale": "&stale", "default": "", "consistent": "&consistent"}
"""Only a stale query is served by the member that receives it; others go to the leader."""


class ConsulStreams:
    """The `Streams` for Consul; `Streams` documents the members. A watch is a blocking query, a lease a session."""

    every_event = False
    """A watch delivers only the newest value, not every change."""
    limits_connections = True
    """An agent limits the connections per client address, so hanging requests can lock out other clients."""
    max_watchers = 64
    """Each watcher takes one of the 200 connections that an agent allows per client address."""
    ttl_s = 10
    """The default time to live of a lease; `ttl_range_s` has the lowest and highest allowed."""
    ttl_range_s = (10, 3600)

    def put(self, key: str, number: int) -> Call[int]:
        """Set a key to ``number`` and return the write's index, which only a transaction reports."""
        operation = {"Verb": "set", "Key": key, "Value": b64encode(str(number).encode()).decode()}
        response = yield HttpRequest("PUT", "/v1/txn", json.dumps([{"KV": operation}]).encode())
        return whole(response.json()["Results"][0]["KV"]["ModifyIndex"])

    def watch(self, key: str, after: int, consistency: str) -> HttpRequest:
        """Build a blocking query that waits up to 50 s for a change of the key after the Raft index ``after``."""
        return HttpRequest("GET", f"/v1/kv/{quote(key)}?index={after}&wait=50s{_QUERY_BY_CONSISTENCY[consistency]}")

    def changes(self, response: CallResponse) -> Changes:
        """Parse a blocking query's response. A server that is catching up may not have the key yet."""
        if response == (404, b""):
            return Changes()
        (entry,) = response.json()
        return Changes([(whole(entry["ModifyIndex"]), written_number(b64decode(entry["Value"] or "")))])

    def grant(self, run: int, serial: int, ttl_s: int) -> Call[GrantedLease]:
        """Create a session named after the run ID ``run``. It has no health checks, so it survives a failed agent."""
        body = {"Name": _session_name(run), "TTL": f"{ttl_s}s", "Checks": [], "NodeChecks": []}
        created = yield HttpRequest("PUT", "/v1/session/create", json.dumps(body).encode())
        session = str(UUID(created.json()["ID"]))
        node = (yield _session_info_request(session)).json()[0]["Node"]
        index = yield from _node_create_index(node)
        return GrantedLease(session, ttl_s, (node, index) if index else None)

    def renew(self, lease: GrantedLease) -> Call[int]:
        """Renew a session and return its TTL in seconds; 0 if the session no longer exists."""
        response = yield HttpRequest("PUT", f"/v1/session/renew/{lease.id}", b"")
        if response.status == 404 and lease.id.encode() in response.body:
            return 0
        if response.json()[0]["ID"] != lease.id:
            raise ValueError("another session")
        return lease.ttl_s

    def check(self, lease: GrantedLease, key: str) -> Call[LeaseState]:
        """Check whether a session exists. When autopilot removes a dead server, its node's sessions are deleted too."""
        if (yield _session_info_request(lease.id)).json():
            return LeaseState.ALIVE
        if lease.owner is None:
            return LeaseState.GONE_UNEXPLAINED
        node, index = lease.owner
        return LeaseState.GONE if (yield from _node_create_index(node)) == index else LeaseState.NODE_REMOVED

    def granted(self, run: int, serials: int) -> Call[list[str]]:
        """List the IDs of the sessions that were created for the run ID ``run``; ``serials`` is unused."""
        sessions = (yield HttpRequest("GET", "/v1/session/list?consistent")).json() or ()
        return [str(UUID(session["ID"])) for session in sessions if session["Name"] == _session_name(run)]

    def revoke(self, lease_id: str) -> Call[None]:
        response = yield HttpRequest("PUT", f"/v1/session/destroy/{lease_id}", b"")
        if b"Unknown session" not in response.body:
            response.json()


def _session_name(run_id: int) -> str:
    return f"confman-tui-{run_id:016x}"


def _session_info_request(session: str) -> HttpRequest:
    return HttpRequest("GET", f"/v1/session/info/{session}?consistent")


def _node_create_index(node: str) -> Call[int]:
    """Return the index at which a node entered the catalog; 0 if it is missing or hidden by ACLs."""
    found = (yield HttpRequest("GET", f"/v1/catalog/node/{quote(node, safe='')}?consistent")).json()
    return whole(found["Node"]["CreateIndex"]) if found else 0
