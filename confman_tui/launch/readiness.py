"""Finds out whether a local node that has just been started is up, and whether it is ready."""

import http.client
from collections.abc import Sequence
from typing import NamedTuple
from urllib.parse import urlsplit

from confman_tui.clients.bounds import MAX_HEALTH_BYTES
from confman_tui.launch.ports import has_listener
from confman_tui.systems.interface import UNKNOWN_CLIENT, StatusError, System


class NodeReadiness(NamedTuple):
    ready: bool
    leads: bool = False
    problem: str = ""
    """Why the node is not ready, worded to follow its URL."""
    has_only_role: bool = False


def is_cluster_ready(nodes: Sequence[NodeReadiness]) -> bool:
    """Return whether a node leads and all know a leader, as far as they can tell."""
    all_follow = all(node.ready for node in nodes) or all(node.has_only_role for node in nodes)
    return all_follow and any(node.leads for node in nodes)


def readiness_of(url: str, system: System, api_key: str) -> NodeReadiness:
    """Ask the node for its status; blocks for up to half a second a request."""
    reader, status = system.status_reader(), None
    connection = http.client.HTTPConnection(urlsplit(url).netloc, timeout=0.5)
    try:
        while status is None:
            request = reader.status_request
            headers = {**system.headers(api_key), **dict(request.headers)}
            connection.request(request.method, request.path, request.body, headers)
            response = connection.getresponse()
            body = response.read(MAX_HEALTH_BYTES)
            if system.outcome(response.status, body).meaning in UNKNOWN_CLIENT:
                return NodeReadiness(True, True)  # only the session can log in, or explain the refusal
            status = reader.status(response.status, body)
    except OSError, http.client.HTTPException:
        return NodeReadiness(False, problem="does not respond")
    except StatusError as error:
        return NodeReadiness(False, problem=str(error))
    finally:
        connection.close()
    return NodeReadiness(
        status.ready, status.leads, f"is not ready ({status.detail or 'it knows no leader'})", status.has_only_role
    )


def accepts_connections(url: str) -> bool:
    return has_listener(int(url.rpartition(":")[2]))
