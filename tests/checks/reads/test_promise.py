import pytest

from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.checks.reads.finding import read_promise, reads_finding
from confman_tui.systems import SYSTEMS
from confman_tui.wording.finding_text import finding_text


@pytest.mark.parametrize(
    ("system", "consistency", "promised", "words"),
    [
        ("confman", "", False, "while it knows no leader; ReadBarrier:FailureMode=reject"),
        ("etcd", "", True, "etcd promises"),
        ("etcd", "serializable", False, "local data"),
        ("consul", "", True, "Consul promises"),
        ("consul", "default", False, "still leads"),
        ("consul", "stale", False, "local data"),
    ],
)
def test_stale_reads_are_a_warning_that_says_what_was_promised(system, consistency, promised, words):
    found, promise = read_promise(SYSTEMS[system].facts, consistency)
    finding = reads_finding(ReadsVerdict(99, linearizable=False, stale=1, promised=found, promise=promise))
    assert (found, finding.exit_code, finding.word) == (promised, 0, "stale reads")
    assert words in finding_text(finding)


def test_on_the_demo_cluster_no_server_setting_is_advised():
    assert read_promise(SYSTEMS["confman"].facts, "", demo=True)[1].endswith("and the demo cluster imitates that")


def test_fresh_reads_are_a_plain_pass():
    finding = reads_finding(ReadsVerdict(99, linearizable=True, promised=False, promise="not promised"))
    assert (finding.affects_verdict, "promise" in finding_text(finding)) == (False, False)
