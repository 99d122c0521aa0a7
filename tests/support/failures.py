"""Failed requests for tests."""

from confman_tui.clients.failure_causes import Cause
from confman_tui.clients.failure_log import FailedRequests
from confman_tui.settings.workload import OperationKind


def failed(since, until, node="a", *, last_node=None, kind=OperationKind.PUT, cause=Cause.ERROR_STATUS, **fields):
    fields = {"text": "500", **fields}
    return FailedRequests(kind, cause, node=node, last_node=last_node or node, since=since, until=until, **fields)
