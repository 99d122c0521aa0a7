"""What a process inherits from whoever started it, and was not meant for this program."""

import signal

import pytest

from tests.support.odd_servers import free_port
from tests.support.pages import says_nothing_was_lost
from tests.support.program import HEADLESS_DEMO, StartedProgram

pytestmark = pytest.mark.heavy

FOR_OTHERS = {
    **dict.fromkeys(("LOCUST_PLAYWRIGHT", "LOCUST_USERS", "GEVENT_LOOP", "WEB_CONCURRENCY", "TZ"), "nonsense"),
    **dict.fromkeys(("SSLKEYLOGFILE", "PROMETHEUS_MULTIPROC_DIR"), "/nowhere/at/all"),
}


def nohup_and_more():
    """SIGHUP is ignored, as by nohup, and SIGINT, as for a shell's commands in the background. Some supervisors leave
    the others so."""
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGCHLD):
        signal.signal(number, signal.SIG_IGN)
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])


def test_ignored_signals_stay_ignored_and_others_variables_decide_nothing(tmp_path):
    arguments = [*HEADLESS_DEMO, "--demo-nodes", "1", "--scenario", "write-1u", "--duration", "1"]
    proxy = f"http://127.0.0.1:{free_port()}"
    program = StartedProgram(arguments, tmp_path, inherit=nohup_and_more, http_proxy=proxy, **FOR_OTHERS)
    program.wait_said("write-1u started")
    program.process.send_signal(signal.SIGHUP)
    program.process.send_signal(signal.SIGINT)
    assert program.wait_end() == 0, program.said()
    assert says_nothing_was_lost(program.output.read_text())
    program.assert_nothing_left()


def test_a_signal_that_was_blocked_at_the_start_ends_it(tmp_path):
    program = StartedProgram(
        [*HEADLESS_DEMO, "--demo-nodes", "1", "--duration", "1h"], tmp_path, inherit=nohup_and_more
    )
    program.wait_said("demo node")
    program.process.terminate()
    assert program.wait_end() == 130
