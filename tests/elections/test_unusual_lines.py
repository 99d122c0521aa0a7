"""From the nodes' log files to the lines of a diagnosis. ``A`` is deposed at 0.5 s."""

import errno
from dataclasses import replace

import pytest

from confman_tui.cluster.downtime.write_window import DowntimeKind, DowntimeReason
from confman_tui.elections.diagnosis.first_signs import diagnose
from confman_tui.observer.logs.cluster_logs import ClusterLogs
from confman_tui.observer.logs.new_messages import MAX_PER_S
from confman_tui.presentation.graphs.of_election import election_picture
from confman_tui.results.disruptions import Outage
from confman_tui.results.timeline.incident_text import outage_text
from confman_tui.tui.state.node_logs import OwnLogsState
from tests.support.observed_election import NAMES, NODES, ORIGIN, A, B, C, ObservedElection


class LoggingCluster(ObservedElection):
    def __init__(self, folder):
        super().__init__(fault=None, system="store")
        self.now = ORIGIN - 90
        self.paths = {node: folder / NAMES(node) for node in NODES}
        self.logs = ClusterLogs(self.paths, [], 4000, lambda: self.now)
        self.logs.poll()

    def write(self, at_s, node, text):
        self.now = ORIGIN + at_s - 0.1
        self.logs.poll()
        self.now = ORIGIN + at_s
        with self.paths[node].open("a") as file:
            print(text, file=file)
        events = self.logs.poll()
        messages = self.logs.new_messages.take()
        self.sources.add_logged(events)
        self.sources.add_new_messages(messages)
        return events, messages

    def deposed(self, state="not_ready"):
        self.poll(0.5, A, state, 2)
        self.poll(2, B, "leader", 3, B)
        self.poll(2, C, "follower", 3, B)
        return self.election(2)

    def downtime(self, start_s, end_s, kind=DowntimeKind.SLOW):
        self.poll(end_s, A, "leader", 2, A)
        return diagnose(self.sources.evidence_of_downtime(ORIGIN + start_s, ORIGIN + end_s, DowntimeReason(kind)))


@pytest.fixture
def cluster(tmp_path):
    return LoggingCluster(tmp_path)


def texts(diagnosis):
    return [line.text for line in diagnosis.unusual_lines]


def test_three_lines_are_shown_with_errors_first_and_each_message_once(cluster):
    cluster.write(-3, A, "INFO reloading the configuration")
    cluster.write(-2, A, "INFO opening the key store")
    cluster.write(-1, B, "WARN the certificate has expired")
    cluster.write(-0.9, C, "WARN the certificate has expired")
    cluster.write(0.2, A, "ERROR handshake refused\nValueError: bad date\n   at Store.Dial()")
    assert texts(cluster.deposed().diagnosis) == [
        "ERROR handshake refused ValueError: bad date",
        "WARN the certificate has expired",
        "INFO reloading the configuration",
    ]


@pytest.mark.parametrize(
    "template",
    [
        'WARN slow put: key="{}" took=3ms',
        "WARN slow put of /app/{}",
        '{{"level":"warn","msg":"slow put","key":"{}"}}',
        'level=warning msg="slow put" key={}',
    ],
)
def test_what_a_node_usually_logs_is_left_out_whatever_its_details(cluster, template):
    cluster.write(-30, A, template.format("apple"))
    cluster.write(-1, A, template.format("pear"))
    cluster.write(0, A, template.format("pear").replace("slow put", "lock held"))
    (text,) = texts(cluster.deposed().diagnosis)
    assert "lock held" in text


def test_an_elections_consequences_are_left_out_but_a_crash_is_not(cluster):
    cluster.write(-20, A, "ERROR long before")
    cluster.write(-0.1, B, "WARN starting an election")
    cluster.write(0.2, B, "WARN the stream to a peer broke")
    cluster.write(1, A, "panic: no room for the vote")
    cluster.write(1.9, B, "INFO starting replication")
    assert texts(cluster.deposed("refused").diagnosis) == ["panic: no room for the vote"]


def test_an_error_that_comes_only_with_incidents_is_shown_for_each(cluster):
    for start_s in (0, 20, 40):
        cluster.write(start_s + 4, A, "ERROR the audit device is blocked")
        assert texts(cluster.downtime(start_s, start_s + 5)) == ["ERROR the audit device is blocked"]


def test_an_outage_of_unknown_cause_still_has_its_lines(cluster):
    cluster.write(1, A, "ERROR the audit device is blocked")
    diagnosis = cluster.downtime(0, 5, DowntimeKind.NO_LEADER)
    text = outage_text(Outage(ORIGIN, 5.0, 0.1, diagnosis=diagnosis), NAMES)
    assert (
        "a went on leading, but acknowledged no write for 5.0 s. The cause is not known. Unusual: a logged an" in text
    )
    assert text.endswith("ERROR the audit device is blocked.")


def test_nothing_is_new_in_a_log_that_was_just_joined_and_a_flood_is_limited(cluster):
    assert cluster.write(-89, A, "ERROR at the start") == ((), ())
    _, messages = cluster.write(0, A, "\n".join(f"WARN {'x' * length}" for length in range(1, 200)) + "\nERROR last")
    assert [message.line.level for message in messages] == ["warning"] * MAX_PER_S + ["error"]


def test_only_the_dashboard_has_the_text_of_lines_that_may_not_be_saved(cluster):
    cluster.write(0, A, "ERROR first secret\nERROR second secret")
    election = cluster.deposed()
    lines = election.diagnosis.unusual_lines
    blank = replace(election.diagnosis, unusual_lines=tuple(replace(line, text="") for line in lines))
    saved = replace(election, diagnosis=blank)
    (shown,) = election_picture(saved, 1, 1, NAMES).unusual_lines
    assert shown.startswith("a logged an error at ")
    assert shown.endswith(":40.00")
    assert OwnLogsState().with_unsaved((), lines).with_lines(saved) == election


@pytest.mark.parametrize(
    ("text", "reasons"),
    [
        ('[ERROR] raft: failed to commit logs: error="write /d/raft.db: no space left on device"', ["disk_full"]),
        ('{"level":"fatal","msg":"failed to save Raft hard state and entries","error":"input/output error"}', [""]),
        ("2027-01-02 10:00:00.000000 C | mvcc/backend: cannot commit tx (no space left on device)", ["disk_full"]),
        ("[10:00:00 WRN] Flush failed\nSystem.IO.IOException: No space left on device : '/d/wal'", ["disk_full"]),
        (r'[ERROR] storage.raft: failed to commit logs: error="unable to store, err: \"input/output error\""', [""]),
        (r'{"@level":"error","@message":"x","error":"y: \"err: \\\"no space left on device\\\"\""}', ["disk_full"]),
        ("[ERROR] wal: sync failed: err=input/output error", [""]),
        (f"ERROR append failed: {OSError(errno.EIO, 'Input/output error')!r}", [""]),
        (r'[ERROR] http: Request error: error="rpc error: err: \"input/output error\""', []),
        ("OSError: [Errno 30] Read-only file system: 'log'", [""]),
        ('[ERROR] http: Request error: error="rpc error making call: write /d: no space left on device"', []),
        ('[ERROR] snapshot: error="read /d/snap: input/output error"', []),
        ('[ERROR] http: denied: key="no space left on device"', []),
        ('{"level":"warn","msg":"apply request took too long","request":"error: no space left on device"}', []),
    ],
)
def test_a_failed_write_is_found_in_any_log_but_not_in_a_key_or_another_nodes_error(cluster, text, reasons):
    events, _ = cluster.write(0, A, text)
    assert [(event.kind, event.reason) for event in events] == [("disk_error", reason) for reason in reasons]
    assert cluster.deposed().context.library is None


@pytest.mark.parametrize(
    ("prefix", "begun", "ended"),
    [
        (
            '{"level":"info","caller":"v3rpc/maintenance.go:92","msg":"',
            'starting defragment"}',
            'finished defragment"}',
        ),
        (
            "2027-01-02 10:00:00.000000 N | etcdserver/api/v3rpc: ",
            "starting to defragment the storage backend...",
            "finished defragmenting the storage backend",
        ),
    ],
)
def test_etcds_defragmentation_explains_the_downtime(cluster, prefix, begun, ended):
    cluster.write(0, A, prefix + begun)
    cluster.write(5, A, prefix + ended)
    assert cluster.downtime(0, 5).causes == ("defragmentation",)
