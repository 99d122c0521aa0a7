"""What ``--as-trial`` stands for."""

import shlex

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.settings import resolve
from confman_tui.settings.command_line import parse
from confman_tui.settings.command_table import BENCH
from confman_tui.settings.repeat_command import repeat_command

TRIAL = "--headless --demo --scenario write-1u --faults 'kill leader @1s for 1s' --as-trial"


def settings_of(line, **environ):
    return resolve(BENCH, parse(shlex.split(line)).flags, environ).settings


def test_the_environment_does_not_change_a_trial_and_its_command_stays_short():
    settings = settings_of(TRIAL, CONFMAN_BENCH_WAIT="5", CONFMAN_BENCH_CHECK_READS="off", CONFMAN_BENCH_VERIFY="off")
    assert (settings.wait_s, settings.check_reads, settings.no_quorum_guard) == (60, "on", True)
    assert settings.verify.mode == "all"
    assert shlex.join(repeat_command(settings)) == f"confman-tui {TRIAL}"


@pytest.mark.parametrize("flag", ["--wait 30s", "--check-values sample", "--no-quorum-guard=no", "--check-reads off"])
def test_a_flag_overrides_it_and_is_repeated_even_with_its_usual_default(flag):
    settings = settings_of(f"{TRIAL} {flag}")
    assert settings != settings_of(TRIAL)
    assert settings_of(shlex.join(repeat_command(settings)[1:])) == settings


def test_it_is_refused_on_a_cluster_that_this_program_did_not_start():
    with pytest.raises(UsageError, match="--as-trial needs --demo or --launch"):
        settings_of("--headless --nodes 127.0.0.1:6100 --as-trial")
