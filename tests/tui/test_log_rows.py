"""Which rows the nodes' logs are shown as."""

import errno
from dataclasses import replace

import pytest
from rich.cells import cell_len

from confman_tui.cluster.node_logs import ElectionRelevance, NodeLogLine
from confman_tui.core.node_log import LogLevel
from confman_tui.tui.state.log_rows import MAX_PAUSE_S, folded_rows, last_rows
from confman_tui.tui.widgets.log_row_text import row_text, short_message

DOTNET = """\
+[2026-12-31T03:52:04.193Z WRN] DotNext.RaftHttpCluster: Cluster member http://127.0.0.1:24612/ is unavailable
+System.Net.Http.HttpRequestException: Connection refused (127.0.0.1:24612)
+ ---> System.Net.Sockets.SocketException (111): Connection refused
-   at System.Net.Sockets.Socket.AwaitableSocketAsyncEventArgs.ThrowException(SocketError error)
-   --- End of inner exception stack trace ---
---- End of stack trace from previous location ---
+Object name: 'System.Net.Sockets.NetworkStream'."""
GO = """\
+panic: runtime error: invalid memory address or nil pointer dereference [recovered]
+\tpanic: tocommit(7) is out of range
+[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x8f2f3a]
-goroutine 167 [running]:
-go.etcd.io/etcd/raft.(*raftLog).commitTo(0xc0001c2000, 0x7)
-\t/src/raft/log.go:203 +0x131
-created by go.etcd.io/etcd/raft.RestartNode in goroutine 1
-\t/src/raft/node.go:240 +0x33c"""
ZAP = """\
+2026-12-31T07:22:47.672Z\tfatal\tetcdmain/etcd.go:204\tdiscovery failed
-go.etcd.io/etcd/server/v3/etcdmain.startEtcdOrProxyV2
-\tgo.etcd.io/etcd/server/v3/etcdmain/etcd.go:204
-runtime.main
-\truntime/proc.go:250"""
VAULT = """\
+2026-12-31T07:22:56.654Z [ERROR] core: failed to unseal: 2 errors occurred:
+\t* permission denied
+\t* dial tcp 127.0.0.1:8201: connection refused"""
PYTHON = """\
+2026-12-31 07:28:12,930 ERROR confman_tui.demo.node: apply failed
-Traceback (most recent call last):
-  File "/demo/node.py", line 7, in apply
-    value = self._values[key]
-            ~~~~~~~~~~~~^^^^^
+KeyError: 'a'
-During handling of the above exception, another exception occurred:
-  File "/demo/node.py", line 9, in apply
-    raise Stop
+KeyboardInterrupt
+  an indented line of a banner"""
JAVA_AND_RUST = """\
+Caused by: java.io.IOException: No space left on device
-\tat org.apache.ratis.Log.append(Log.java:12)
-\t... 5 more
+    0: failed to open the log
-   1: core::panicking::panic_fmt"""
LIKE_FRAMES = f"""\
+OSError({errno.ENOSPC}, 'No space left on device')
+TimeoutError()
+grpc.RpcError()
+Err(Os {{ code: 28, kind: StorageFull }})
+Err(NoSpace)
+Some(Timeout)
+raft.commit(28)
+fsync(3) failed (EIO)
+      at least two voters must respond
+  File "wal/0.db" is missing
+  --- the disk is full
+\t127.0.0.1:2380 refused the connection
+\tdb.example.com:5432
+goroutine 7 holds the lock
+created by an older version"""
ANYHOW = """\
+Error: the node can't start
+Caused by:
+    0: timeout
+    1: openraft::StorageError: no space
+    2: raft::Stopped
+       at 10.0.0.1 (the leader)
-Stack backtrace:
-   0: anyhow::error::<impl core::convert::From<E> for anyhow::Error>::from
-             at ./src/error.rs:565:25
-   1: rust_begin_unwind
-  17: main
-  18: <unknown>
+note: Some details are omitted"""
JAVA = """\
+java.lang.IllegalStateException: closed
-\tat java.base/java.lang.Thread.run(Thread.java:833)
+\tSuppressed: java.io.IOException: flush failed
-\t\tat org.apache.ratis.Log.close(Log.java:40)
+\tCaused by: java.io.IOException: No space
-\t... 12 common frames omitted"""
NODE = """\
+Error: can't append
-    at async Log.append (/src/log.js:3:9)
-    at new Raft (/src/raft.js:1:2)
-    at node:internal/main/run_main_module:28:49 {
+  [cause]: Error: ENOSPC: no space left on device, write
-      at writeSync (node:fs:933:3)
+    errno: -28,"""
SAMPLES = [DOTNET, GO, ZAP, VAULT, PYTHON, JAVA_AND_RUST, LIKE_FRAMES, ANYHOW, JAVA, NODE]


def line(at, text, node="a", **fields):
    return NodeLogLine(at, node, LogLevel.WARNING, text, **fields)


def one_each_second(*texts):
    return [line(float(second), text) for second, text in enumerate(texts)]


def shown(lines, *arguments, **keywords):
    rows = folded_rows(lines, *arguments, **keywords)
    return [f"{row.count_text} {row.line.text}".removeprefix(" ") for row in rows]


@pytest.mark.parametrize("sample", SAMPLES, ids=range(len(SAMPLES)))
def test_stack_frames_are_hidden_and_what_went_wrong_stays(sample):
    marked_texts = sample.split("\n")
    rows = folded_rows([line(0.0, text[1:]) for text in marked_texts])
    assert [row.line.text for row in rows] == [text[1:] for text in marked_texts if text[0] == "+"]


@pytest.mark.parametrize(
    "template",
    [
        "[2026-12-31T03:52:0{second}.193Z WRN] Raft: no vote in term {term}",
        "2026-12-31 07:28:1{second},930 INFO demo.raft: no vote in term {term}",
        "    2026-12-31T07:22:4{second}.304Z [WARN]  agent.server.raft: no vote: term={term}",
        "raft2026/12/31 07:22:4{second} INFO: no vote at term {term}",
        "2026-12-31 07:22:4{second}.000001 W | rafthttp: no vote at term {term}",
        "W1231 07:22:4{second}.000001 1 raft.go:7] no vote at term {term}",
        'time="2026-12-31T07:22:4{second}Z" level=warning msg="no vote" term={term}',
        "WARN[000{second}] no vote  term={term}",
        '{{"level":"warn","ts":"2026-12-31T07:22:4{second}.6Z","msg":"no vote","term":{term}}}',
        '{{"@message":"no vote","@timestamp":"2026-12-31T07:22:4{second}.6Z","term":{term}}}',
        '{{"ts":179868918{second}.5,"msg":"no vote","term":{term}}}',
        "the lease expires at 07:22:4{term}",
    ],
)
def test_lines_are_folded_only_if_they_differ_in_nothing_but_their_time(template):
    texts = [template.format(second=second, term=term) for second, term in enumerate((2, 2, 2, 3))]
    assert shown(one_each_second(*texts)) == [f"×3 {texts[0]}", texts[3]]


def test_another_node_or_exception_has_its_own_row_even_if_a_search_hides_the_difference():
    lines = []
    for at, (node, error) in enumerate([("a", "IOError: full"), ("b", "IOError: full")] * 2 + [("a", "IOError: gone")]):
        lines += [line(at, "failed", node), line(at, error, node), line(at, f"   at Frame{at}()", node)]
    assert shown(lines) == ["×2 failed", "IOError: full", "×2 failed", "IOError: full", "failed", "IOError: gone"]
    assert shown(lines, lambda text: text == "failed") == ["×2 failed", "×2 failed", "failed"]
    assert shown(lines, lambda text: "Frame2" in text) == ["   at Frame2()"]


def test_messages_that_keep_taking_turns_are_folded_but_a_short_story_keeps_its_order():
    assert shown(one_each_second(*["behind", "snapshot"] * 5)) == ["×5 behind", "×5 snapshot"]
    story = ["leader A", "no leader", "leader A", "no leader", "leader A"]
    assert shown(one_each_second(*story)) == story


def test_a_pause_an_election_or_many_other_rows_end_a_count():
    before = [line(0.0, "slow"), line(1.0, "slow")]
    assert shown([*before, line(1.0 + MAX_PAUSE_S, "slow")]) == ["×3 slow"]
    assert shown([*before, line(1.1 + MAX_PAUSE_S, "slow")]) == ["×2 slow", "slow"]
    elected = line(2.0, "elected", "b", relevance=ElectionRelevance.DECISIVE)
    assert shown([*before, elected, elected, line(3.0, "slow")]) == ["×2 slow", "elected", "elected", "slow"]
    others = [line(2.0, f"key {number}", "b") for number in range(40)]
    assert shown([*before, *others, line(3.0, "slow")])[-2:] == ["key 39", "slow"]


def test_the_line_of_an_event_is_not_folded():
    lines = one_each_second(*["slow"] * 5)
    assert shown(lines, kept_apart=lines[2]) == ["×2 slow", "slow", "×2 slow"]


def test_a_count_says_when_it_is_only_a_lower_bound():
    first, *others = (replace(line, message_id=7) for line in one_each_second("peer 1", "peer 2", "peer 2"))
    lines = [replace(first, dropped_repeats=990), *others]
    assert shown(lines) == ["×1+ peer 1", "×2+ peer 2"]
    assert folded_rows(lines)[0].repeats_text == "990 like it left out"
    assert shown(others, has_gaps=True) == ["×2 peer 2"], "the gaps are of other messages"
    assert shown(others, lacks_start=True) == ["×2+ peer 2"]
    assert shown(one_each_second("slow", "slow"), has_gaps=True) == ["×2+ slow"]


def test_the_last_rows_begin_with_a_message():
    rows = folded_rows([line(0.0, "one"), line(0.0, "IOError: 1"), line(1.0, "two"), line(1.0, "IOError: 2")])
    assert [row_text(row, 40) for row in last_rows(rows, 3)] == ["warning two", "  IOError: 2"]
    assert [row.line.text for row in last_rows(rows, 1)] == ["two"]
    assert not last_rows([], 3)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("   at System.Net.Http.HttpConnectionPool.ConnectAsync()", "at System.Net.Http.HttpConnec…"),
        (" ---> System.Net.Sockets.SocketException: refused", "---> SocketException: refused"),
        ("raft2026/12/31 07:22:45 INFO: bca9 became leader", "bca9 became leader"),
        ("2026-12-31 07:22:45.000001 W | rafthttp: lost bca9", "rafthttp: lost bca9"),
        ('{"level":"warn","ts":1.5,"msg":"lost","peer":"bca9","stacktrace":"main.main"}', "lost peer=bca9"),
        ('{"peer":"bca9"}', '{"peer":"bca9"}'),
        ("[bold]\x1b[/]", "[bold]␛[/]"),
    ],
)
def test_a_row_has_what_the_line_says_up_to_its_last_cell(text, expected):
    assert short_message(text, 30) == expected


@pytest.mark.parametrize("width", [-1, 0, 1, 7])
def test_wide_characters_stay_within_the_row(width):
    assert cell_len(short_message("磁盘已满" * 9, width)) <= max(width, 0)


def test_a_message_of_several_lines_is_folded_although_its_duration_differs_and_has_the_longest():
    lines = []
    for at, took in enumerate(("13ms", "120ms", "7ms")):
        first = f"[2026-12-31T03:52:0{at}.193Z WRN] Barrier: failed after {took} for key-5s"
        lines += [line(at, first), line(at, "IOError: reset"), line(at, "Object name: 'Stream'.")]
        lines.append(line(at + 0.5, f"term {at}"))
    assert [row_text(row, 80) for row in folded_rows(lines)] == [
        "warning ×3 failed after up to 120ms for key-5s",
        "  IOError: reset",
        "  Object name: 'Stream'.",
        *(f"warning term {at}" for at in range(3)),
    ]


@pytest.mark.parametrize(
    ("first", "second"),
    [("took 900ms", "took 2s"), ("lost key-5s", "lost key-6s"), ("term 5 stopped", "term 6 stopped")],
)
def test_messages_of_several_lines_with_another_unit_key_or_term_are_not_folded(first, second):
    lines = [line(0.0, first), line(0.0, "IOError: reset"), line(1.0, second), line(1.0, "IOError: reset")]
    assert shown(lines) == [first, "IOError: reset", second, "IOError: reset"]


def test_single_lines_with_another_duration_are_not_folded():
    assert shown(one_each_second("fsync took 3ms", "fsync took 900ms")) == ["fsync took 3ms", "fsync took 900ms"]
