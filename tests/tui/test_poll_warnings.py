"""Which warnings in the nodes' logs are hidden as caused by our own polls. The lines are from real servers."""

from dataclasses import replace

import pytest

from confman_tui.cluster.node_logs import ElectionRelevance, NodeLogLine
from confman_tui.core.node_log import LogLevel
from confman_tui.tui.state.poll_warnings import without_poll_warnings

WRN = "[2027-01-01T00:46:52.289Z WRN] Confman.Api."
BARRIER = (
    f"{WRN}Middleware.ReadBarrierMiddleware: Read barrier failed after 27ms for GET "
    "/api/v1/namespaces/bench-health-check/config/key-none (mode: stale)"
)
UNREACHABLE = """
DotNext.Net.Cluster.MemberUnavailableException: Member is not reachable through the network
 ---> System.Net.Http.HttpRequestException: Connection refused (127.0.0.1:6100)
   at System.Net.Sockets.Socket.AwaitableSocketAsyncEventArgs.ThrowException(SocketError error)
   --- End of inner exception stack trace ---"""
CONSUL = (
    "    2027-01-08T17:09:21.567Z [ERROR] agent.http: Request error: method=GET "
    'url=/v1/catalog/node/bench-health-check?consistent from=127.0.0.1:39146 error="rpc error getting client: failed"'
)
OURS = [
    BARRIER + UNREACHABLE,
    BARRIER.replace("bench-health-check", "bench-registers") + UNREACHABLE,
    f"{WRN}Services.ConfigWriteService: Inline write failed Raft replication for bench-probe/key-41859e000030",
    f"{WRN}Controllers.ConfigController: Set config bench-probe/key-ee079200000f failed (72 ms): Replication failed",
    r'2027-01-08 17:10:19.473633 W | etcdserver: read-only range request "key:\"bench-health-check\" count_only:true " '
    'with result "error:etcdserver: leader changed" took too long (875.284125ms) to execute',
    r'{"level":"warn","msg":"apply request took too long","prefix":"read-only range ",'
    r'"request":"key:\"bench-health-check\" count_only:true "}',
    r'{"level":"warn","msg":"request stats","request content":"key:\"bench-probe/key-75ff5000003e\" value_size:15 "}',
    CONSUL,
]


def lines_of(text, at=0.0):
    return [NodeLogLine(at, "a", LogLevel.WARNING, line) for line in text.split("\n")]


@pytest.mark.parametrize("text", OURS, ids=range(len(OURS)))
def test_our_failed_request_is_hidden_with_its_exception_but_not_the_next_message_of_the_same_time(text):
    other = lines_of(f"{WRN}Cluster.ClusterLifetime: No leader in cluster")
    assert without_poll_warnings([*lines_of(text), *other, *lines_of(text, 1.0)]) == (other, 2)


@pytest.mark.parametrize("namespace", ["app", "bench-small-000", "bench-probe-mine", "my-bench-probe"])
def test_the_same_warnings_about_the_load_or_another_client_stay(namespace):
    for text in OURS:
        theirs = text
        for ours in ("bench-probe", "bench-health-check", "bench-registers"):
            theirs = theirs.replace(ours, "\0")
        lines = lines_of(theirs.replace("\0", namespace))
        assert without_poll_warnings(lines) == (lines, 0)


@pytest.mark.parametrize(
    "text",
    [
        f"{BARRIER}\nDotNext.WriteAheadLog+InternalException: WAL page 20 doesn't exist on the disk",
        f"{BARRIER}{UNREACHABLE}\nUnhandled exception. System.OutOfMemoryException: no",
        f"{BARRIER}{UNREACHABLE}\n ---> System.IO.IOException: No space left on device",
        f"{BARRIER}\nOut of memory.",
        f"{WRN}Storage.LiteDbConfigStore: The index of bench-probe/key-1 is corrupt",
        CONSUL.replace("rpc error getting client: failed", "Permission denied"),
        '2027-01-08T17:09:21.567Z [ERROR] core: forward request error: error="error during forwarding RPC request"',
    ],
    ids=range(7),
)
def test_a_message_that_has_another_cause_or_names_no_request_stays(text):
    assert without_poll_warnings(lines_of(text)) == (lines_of(text), 0)


def test_the_line_of_an_elections_event_stays():
    lines = [replace(lines_of(BARRIER)[0], relevance=ElectionRelevance.ROUTINE)]
    assert without_poll_warnings(lines) == (lines, 0)
