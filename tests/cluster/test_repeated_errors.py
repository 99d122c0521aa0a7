"""Which logged errors become a finding: from a log's bytes to the cluster's health."""

from collections import defaultdict
from dataclasses import replace
from pathlib import Path

import pytest

from confman_tui.cluster.health.findings.of_members import ErrorRepeats
from confman_tui.cluster.health.model import ClusterHealth, Health, MemberEvidence, MemberHealth, Role
from confman_tui.cluster.health.repeated_errors import RepeatedErrors
from confman_tui.core.text.log_lines import time_of
from confman_tui.observer.logs.cluster_logs import ClusterLogs
from tests.support.health import URLS, view_of

DATA = Path(__file__).parents[1] / "data" / "repeated_errors"
NODES = URLS[:3]
BEGAN = 1000.0
DISK_ERROR = "2026-12-31T07:22:48.304Z [ERROR] storage: can't write page {0}: took={0}.5ms id=ab{0}f"
_ROLES = {"L": Role.LEADER, "f": Role.FOLLOWER, "x": Role.DOWN}


class LoggingCluster:
    """``letters`` are those of `view_of`. Each second is one reading and one assessment."""

    def __init__(self, folder):
        self.letters = "ffL"
        self.changed_at = 0.0
        self.evidence = MemberEvidence(progresses=True)
        self.may_quote = True
        self.now = BEGAN
        self._paths = {node: folder / f"{place}.log" for place, node in enumerate(NODES)}
        self._logs = ClusterLogs(self._paths, (), 4000, lambda: self.now)
        self._logs.poll()
        self._errors = RepeatedErrors()
        self.second()

    def second(self, lines_by_node=None):
        self.now += 1
        for node, lines in (lines_by_node or {}).items():
            with self._paths[node].open("a") as file:
                file.writelines(f"{line}\n" for line in lines)
        self._logs.poll()
        self._errors.record(self._logs.errors.take(), may_quote=self.may_quote)
        members = tuple(
            MemberHealth(f"n{place + 1}", NODES[place], _ROLES[letter], True, f"a{place}", evidence=self.evidence)
            for place, letter in enumerate(self.letters)
        )
        view = replace(view_of(self.letters, self.changed_at), at=self.now)
        health = self._errors.applied_to(ClusterHealth(self.now, members), view, has_faults=False)
        assert health.state is Health.HEALTHY
        return health.findings

    def seconds_with_finding(self, line, logged_in, length=20):
        """Have the first node log the line in these seconds, with the second in place of ``{0}``."""
        logs = (
            {NODES[0]: [line.replace("{0}", str(second))] if second in logged_in else []} for second in range(length)
        )
        return [second for second, lines in enumerate(logs) if self.second(lines)]


@pytest.fixture
def cluster(tmp_path):
    return LoggingCluster(tmp_path)


def recorded_seconds(name):
    """Return what each node logged in each second of a recording."""
    seconds = defaultdict(lambda: defaultdict(list))
    began = {}
    second = 0
    for port, _, line in (text.partition(" ") for text in (DATA / f"{name}.log").read_text().splitlines()):
        if (at := time_of(line)) is not None:
            second = int(at - began.setdefault(port, at))
        seconds[second if port in began else 0][f"http://127.0.0.1:{port}"].append(line)
    return [seconds[second] for second in range(max(seconds) + 1)]


@pytest.mark.parametrize("name", ["stuck", "stuck-500"])
def test_a_stuck_confman_follower_is_named_with_its_exception_and_its_leader_is_not(cluster, name):
    excerpt = recorded_seconds(name)  # the nodes went on like this for as long as they ran
    (finding,) = [cluster.second(lines) for lines in excerpt * 12][-1]
    assert isinstance(finding, ErrorRepeats)
    assert (finding.member, finding.level) == ("n1", "ERROR")
    assert "WAL page 20 doesn't exist on the disk" in finding.shown_text


@pytest.mark.parametrize("name", ["healthy", "caught-up"])
def test_the_logs_of_sound_confman_nodes_give_no_finding(cluster, name):
    assert not any(cluster.second(lines) for lines in [*recorded_seconds(name), *[{}] * 10])


@pytest.mark.parametrize(
    ("logged_in", "found_in"),
    [
        (range(13), range(10, 18)),
        (range(10), ()),
        ((0, 6, 12), range(12, 25)),
        ((0, 11), ()),
        ((0, 1, 2, 12), ()),
        ((0, *range(16, 30)), range(26, 30)),
    ],
)
def test_an_error_counts_once_it_has_recurred_for_ten_seconds_and_while_it_does(cluster, logged_in, found_in):
    assert cluster.seconds_with_finding(DISK_ERROR, logged_in, length=30) == list(found_in)


@pytest.mark.parametrize(
    ("line", "counts"),
    [
        ("[2027-01-03T17:39:30.4{0}Z FTL] Confman.Api: page {0} is missing", True),
        ("2026-12-31 07:22:48.3{0} E | etcdserver: page {0} is missing", True),
        ('{"level":"error","ts":"2026-12-31T07:22:48.3{0}Z","msg":"page is missing","took":"1m{0}s"}', True),
        ('{"@level":"error","@message":"page {0} is missing","@timestamp":"2026-12-31T07:22:48.3Z"}', True),
        ("2026/12/31 07:22:{0} [ERR] raft: page is missing", True),
        ("2026-12-31 07:28:12,9{0} ERROR confman_tui.demo.storage.snapshot: no snapshot could be written", True),
        ("2026-12-31T07:22:48.304Z [WARN]  storage: page {0} is missing", False),
        ('{"level":"warn","msg":"page is missing","error":"ERROR {0}"}', False),
    ],
)
def test_errors_count_in_every_format_and_warnings_in_none(cluster, line, counts):
    assert bool(cluster.seconds_with_finding(line, range(12), length=12)) is counts


def test_different_exceptions_below_one_line_are_different_errors(cluster):
    first = "[2027-01-03T17:39:30.419Z ERR] Middleware: An unhandled exception has occurred."
    assert not any(cluster.second({NODES[0]: [first, f"System.{name}Exception: no"]}) for name in "GHIJKLMNOPQRST")


@pytest.mark.parametrize("system", ["consul", "vault"])
def test_real_errors_about_a_killed_or_paused_peer_count_only_while_all_peers_work(cluster, system):
    lines = {NODES[0]: (DATA / f"{system}-without-peers.log").read_text().splitlines()}
    cluster.letters = "fxL"
    assert not any(cluster.second(lines) for _ in range(13))
    cluster.letters = "ffL"
    assert [bool(cluster.second(lines)) for _ in range(17)].index(True) > 10


@pytest.mark.parametrize(
    ("line", "counts"),
    [(DISK_ERROR, True), ("ERROR no reply of 127.0.0.1:6300", True), ("ERROR no reply of 127.0.0.1:6200", False)],
)
def test_a_peer_that_is_down_excuses_neither_a_local_error_nor_one_about_another_peer(cluster, line, counts):
    cluster.letters = "fxL"
    assert bool(cluster.seconds_with_finding(line, range(13), length=13)) is counts


def test_the_ten_seconds_begin_when_a_node_no_longer_catches_up(cluster):
    cluster.evidence = MemberEvidence(catching_up=True)
    assert cluster.seconds_with_finding(DISK_ERROR, range(20)) == []
    cluster.evidence = MemberEvidence(progresses=False)
    assert cluster.seconds_with_finding(DISK_ERROR, range(20))[0] == 11


def test_a_returned_node_whose_progress_is_unknown_gets_thirty_seconds(cluster):
    cluster.evidence = MemberEvidence()
    cluster.letters = "xfL"
    cluster.second()
    cluster.letters = "ffL"
    assert cluster.seconds_with_finding(DISK_ERROR, range(45), length=45)[0] == 41


def test_an_error_that_comes_with_each_round_of_a_drill_does_not_count(cluster):
    for _ in range(5):
        cluster.changed_at = cluster.now
        cluster.second()
        assert cluster.seconds_with_finding(DISK_ERROR, (0, 1), length=5) == []


def test_a_line_that_may_not_be_printed_is_only_counted(cluster):
    cluster.may_quote = False
    cluster.seconds_with_finding(DISK_ERROR, range(11), length=11)
    (finding,) = cluster.second()
    assert finding.text == "n1 logged the same ERROR line 11 times in 10 s (--logs save shows its text)"
    assert "page" not in repr(finding)
