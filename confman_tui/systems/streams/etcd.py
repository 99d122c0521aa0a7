"""etcd's watches and leases, in the form of its JSON gateway; the gRPC transport transcodes them."""

import json
from base64 import b64decode

from confman_tui.systems.base64_value import base64_of
from confman_tui.systems.builtin.etcd_health import REQUIRE_LEADER_HEADERS
from confman_tui.systems.interface import HttpRequest, message_line
from confman_tui.systems.streams.interface import (
    Call,
    CallResponse,
    Changes,
    GrantedLease,
    LeaseState,
    whole,
    written_number,
)

_LEASE_NOT_FOUND = b"requested lease not found"


class EtcdStreams:
    """Implements `Streams`. The client chooses lease IDs, so even a grant with an unknown outcome can be revoked."""

    every_event = True
    """A watch delivers every change, not only the newest value."""
    limits_connections = False
    """etcd does not limit the number of connections per client address."""
    max_watchers = 1000
    ttl_s = 5
    """The default time to live of a lease; `ttl_range_s` is the allowed minimum and maximum."""
    ttl_range_s = (2, 3600)

    def put(self, key: str, number: int) -> Call[int]:
        """Set the key to ``number``, and return the revision of that write."""
        response = yield _post("kv/put", key=base64_of(key), value=base64_of(str(number)))
        return whole(response.json()["header"]["revision"])

    def watch(self, key: str, after: int, consistency: str) -> HttpRequest:
        """Build a request that watches the key for changes after the revision ``after``; ``consistency`` is unused."""
        return _post("watch", create_request={"key": base64_of(key), "start_revision": str(after + 1)})

    def changes(self, response: CallResponse) -> Changes:
        message = response.json()
        if "error" in message:
            return Changes(error=message_line(message["error"]["message"], 100) or "the watch failed")
        result = message["result"]
        if result.get("canceled"):
            reason = message_line(result.get("cancel_reason"), 100) or "the watch was cancelled"
            return Changes(compacted=whole(result.get("compact_revision", 0)), error=reason)
        pairs = [event["kv"] for event in result.get("events", ())]
        return Changes([(whole(kv["mod_revision"]), written_number(b64decode(kv.get("value", "")))) for kv in pairs])

    def grant(self, run: int, serial: int, ttl_s: int) -> Call[GrantedLease]:
        """Create a lease with the ID ``run`` (the run's random ID) plus ``serial`` (the lease's number in the run)."""
        response = yield _post("lease/grant", ID=str(run + serial), TTL=str(ttl_s))
        exists = b"lease already exists" in response.body
        return GrantedLease(f"{run + serial:016x}", 0 if exists else whole(response.json()["TTL"]))

    def renew(self, lease: GrantedLease) -> Call[int]:
        """Renew the lease, and return its TTL in seconds; 0 if etcd does not know the lease."""
        number = str(int(lease.id, 16))
        status, body = yield _post("lease/keepalive", ID=number)
        result = CallResponse(status, body.partition(b"\n")[0]).json()["result"]
        if result["ID"] != number:
            raise ValueError("another lease")
        return whole(result.get("TTL", 0))

    def check(self, lease: GrantedLease, key: str) -> Call[LeaseState]:
        """Check whether a lease exists by attaching ``key``: that goes through Raft, unlike a TimeToLive request."""
        response = yield _post("kv/put", key=base64_of(key), lease=str(int(lease.id, 16)))
        if _LEASE_NOT_FOUND in response.body:
            return LeaseState.GONE
        whole(response.json()["header"]["revision"])
        return LeaseState.ALIVE

    def granted(self, run: int, serials: int) -> Call[list[str]]:
        """Return the IDs of the leases that the run may have created: ``run`` plus each number below ``serials``."""
        yield from ()
        return [f"{run + serial:016x}" for serial in range(serials)]

    def revoke(self, lease_id: str) -> Call[None]:
        response = yield _post("lease/revoke", ID=str(int(lease_id, 16)))
        if _LEASE_NOT_FOUND not in response.body:
            response.json()


def _post(path: str, **body: object) -> HttpRequest:
    return HttpRequest("POST", f"/v3/{path}", json.dumps(body).encode(), REQUIRE_LEADER_HEADERS)
