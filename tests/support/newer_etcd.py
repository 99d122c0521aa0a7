"""Real etcd 3.4 or 3.5 behind relays that make it behave as 3.6.4, 3.6.14 and 3.7.1 were seen to.

- With users on, the status and the member list need a token. Up to 3.6.11, the status needs root's, and the member
  list none. The member itself checks each token, so it forgets tokens in a restart, and hangs on one that it has not
  applied yet.
- While the database is locked, only ``/metrics``, the member list and the refusal of a missing token get a response.

A relay passes HTTP/1.1 on request by request, and gRPC frame by frame.
"""

import asyncio
import json
import threading
from base64 import b64encode
from collections import Counter
from contextlib import contextmanager, suppress

import hpack
import httpx

from confman_tui.launch.etcd import EtcdCluster
from tests.support.needed_programs import need
from tests.support.server_ports import server_port
from tests.support.waiting import DEADLINE_S, wait_for

PASSWORD = "s3cret"
_STATUS, _MEMBERS, _LOGIN = "/v3/maintenance/status", "/v3/cluster/member/list", "/v3/auth/authenticate"
_GATEWAY_PATHS = {"Status": _STATUS, "MemberList": _MEMBERS, "Authenticate": _LOGIN}
_HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
_HEADERS_FRAME, _END_OF_STREAM_AND_HEADERS = 1, 5
_KEY_OF_ROOT = b64encode(b"root-only").decode()


class Relay:
    """Stands in front of one member's client port."""

    def __init__(self, cluster, member_url):
        self.cluster = cluster
        self.member_url = member_url
        self.port = server_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.database_is_locked = False
        self.requests = Counter()
        self._server = None

    async def listen(self):
        self._server = await asyncio.start_server(self._serve, "127.0.0.1", self.port)

    async def stop_listening(self):
        self._server.close()

    async def _serve(self, reader, writer):
        ends = [writer]
        tasks = []
        try:
            member_reader, member = await asyncio.open_connection("127.0.0.1", httpx.URL(self.member_url).port)
            ends.append(member)
            start = await reader.readexactly(4)
            is_grpc = _HTTP2_PREFACE.startswith(start)
            requests = self._pass_grpc if is_grpc else self._pass_http
            responses = _copy(member_reader, writer, _read_frame if is_grpc else lambda source: source.read(65536))
            tasks = [asyncio.create_task(requests(start, reader, writer, member)), asyncio.create_task(responses)]
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        except OSError, EOFError, asyncio.CancelledError:
            pass
        finally:
            for end in ends:
                end.close()
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)

    async def _pass_http(self, start, reader, client, member):
        while True:
            head = start + await reader.readuntil(b"\r\n\r\n")
            start = b""
            first, *lines = head.decode().strip().split("\r\n")
            headers = {name.lower(): value for name, _, value in (line.partition(": ") for line in lines)}
            body = await reader.readexactly(int(headers.get("content-length", 0)))
            token, needs_leader = headers.get("authorization"), headers.get("grpc-metadata-hasleader")
            path = first.split()[1]
            is_served = self.cluster.has_gateway or not path.startswith("/v3/")
            if not is_served or (refusal := await self._refusal(path, token, needs_leader)) is None:
                member.write(head + body)
                continue
            status, error = refusal
            body = json.dumps(error).encode()
            client.write(b"HTTP/1.1 %d Refused\r\nContent-Length: %d\r\n\r\n%b" % (status, len(body), body))

    async def _pass_grpc(self, start, reader, client, member):
        member.write(start + await reader.readexactly(len(_HTTP2_PREFACE) - len(start)))
        refused_stream = None
        while True:
            frame = await _read_frame(reader)
            stream = frame[5:9]
            if frame[3] == _HEADERS_FRAME:  # the program's own, which use no table of headers
                headers = dict(hpack.Decoder().decode(frame[9:]))
                path = _GATEWAY_PATHS.get(headers[":path"].rpartition("/")[2], "/v3/")
                if refusal := await self._refusal(path, headers.get("token"), headers.get("hasleader")):
                    refused_stream = stream
                    client.write(_error_frame(stream, refusal[1]))
            if stream != refused_stream:
                member.write(frame)

    async def _refusal(self, path, token, needs_leader):
        """Return (HTTP status, error) if the newer version refuses the request, after waiting as long as it does."""
        self.requests[path] += 1
        root_only = self.cluster.status_needs_root
        needs_token = self.cluster.has_users and (path == _STATUS or (path == _MEMBERS and not root_only))
        if needs_token and not token:
            return 400, {"code": 3, "message": "etcdserver: user name is empty"}
        if path.startswith(("/v3/", "/version", "/health", "/livez")) and path != _MEMBERS:
            while self.database_is_locked:  # noqa: ASYNC110 (another thread sets it)
                await asyncio.sleep(0.05)
        if not needs_token:
            return None
        headers = {"Authorization": token, **({"Grpc-Metadata-Hasleader": needs_leader} if needs_leader else {})}
        read = {"key": _KEY_OF_ROOT, "serializable": True}
        response = await self.cluster.http.post(f"{self.member_url}/v3/kv/range", json=read, headers=headers)
        if response.is_success or (response.status_code == 403 and not root_only):
            return None
        return response.status_code, {name: response.json()[name] for name in ("code", "message")}


async def _read_frame(reader):
    head = await reader.readexactly(9)
    return head + await reader.readexactly(int.from_bytes(head[:3]))


async def _copy(reader, writer, read):
    while data := await read(reader):
        writer.write(data)


def _error_frame(stream, error):
    fields = {":status": "200", "content-type": "application/grpc"}
    fields |= {"grpc-status": str(error["code"]), "grpc-message": error["message"]}
    block = hpack.Encoder().encode([hpack.NeverIndexedHeaderTuple(*field) for field in fields.items()])
    return len(block).to_bytes(3) + bytes((_HEADERS_FRAME, _END_OF_STREAM_AND_HEADERS)) + stream + block


class NewerEtcd(EtcdCluster):
    """Its members advertise their relays. Faults take a `Relay.member_url`."""

    has_users = False
    status_needs_root = False

    def __init__(self, count, loop, election_timeout_ms, flags):
        super().__init__(count, election_timeout_ms=election_timeout_ms, relay=count > 1)
        self.http = httpx.AsyncClient(trust_env=False, timeout=DEADLINE_S)
        self._relays_loop = loop
        self._flags = flags
        self.has_gateway = flags.get("enable-grpc-gateway") != "false"
        self._relays_by_member = {}

    def _relay_of(self, url):
        if url not in self._relays_by_member:
            self._relays_by_member[url] = Relay(self, url)
        return self._relays_by_member[url]

    def _etcd_flags(self, node):
        own = {"advertise-client-urls": self._relay_of(node.url).url, "bcrypt-cost": 4}
        return {**super()._etcd_flags(node), **own, **self._flags}

    def on_relays_loop(self, coroutine):
        return asyncio.run_coroutine_threadsafe(coroutine, self._relays_loop).result(DEADLINE_S)

    @property
    def relays(self):
        return [self._relay_of(url) for url in self.urls]

    def says(self, relay, metric):
        with suppress(httpx.HTTPError):
            return f"\netcd_server_{metric}\n" in httpx.get(f"{relay.member_url}/metrics", trust_env=False).text
        return False

    def leader_first(self):
        wait_for(lambda: all(self.says(relay, "has_leader 1") for relay in self.relays), "a leader")
        leader = wait_for(lambda: next((relay for relay in self.relays if self.says(relay, "is_leader 1")), None))
        return [leader, *(relay for relay in self.relays if relay is not leader)]

    def enable_users(self):
        """Add root, and ``bench``, who may read and write keys that begin with ``bench-``."""
        leader = self.leader_first()[0]

        def call(path, **body):
            url = f"{leader.member_url}/v3/auth/{path}"
            httpx.post(url, json=body, trust_env=False, timeout=DEADLINE_S).raise_for_status()

        call("role/add", name="bench")
        keys = {"key": b64encode(b"bench-").decode(), "range_end": b64encode(b"bench.").decode()}
        call("role/grant", name="bench", perm={"permType": "READWRITE", **keys})
        for user in ("root", "bench"):
            call("user/add", name=user, password=PASSWORD)
            call("user/grant", user=user, role=user)
        call("enable")
        self.has_users = True

    def cut_off(self, relay):
        self.isolate(relay.member_url)
        wait_for(lambda: self.says(relay, "has_leader 0"), "the member loses its leader")

    def take_down(self, relay):
        self.on_relays_loop(relay.stop_listening())
        self.kill(relay.member_url)

    def bring_back(self, relay):
        self.restart(relay.member_url)
        self.on_relays_loop(relay.listen())


@contextmanager
def newer_etcd(count=3, *, users=True, election_timeout_ms=(1500, 3000), flags=None):
    need("etcd")
    loop = asyncio.new_event_loop()
    thread = threading.Thread(target=loop.run_forever, daemon=True)
    thread.start()
    cluster = NewerEtcd(count, loop, election_timeout_ms, flags or {})

    async def close_relays():
        for relay in relays:
            await relay.stop_listening()
        connections = asyncio.all_tasks() - {asyncio.current_task()}
        for task in connections:
            task.cancel()
        await asyncio.gather(*connections, return_exceptions=True)
        await cluster.http.aclose()

    relays = []
    try:
        with cluster:
            for relay in cluster.relays:
                cluster.on_relays_loop(relay.listen())
                relays.append(relay)
            cluster.leader_first()
            if users:
                cluster.enable_users()
            yield cluster
    finally:
        cluster.on_relays_loop(close_relays())
        loop.call_soon_threadsafe(loop.stop)
        thread.join()
        loop.close()
