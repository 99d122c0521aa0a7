"""Which failed requests are held against the cluster."""

from confman_tui.clients.failure_causes import Cause
from confman_tui.results.standstills import StandstillEffect
from confman_tui.session.saving.run_failures import RunFailures
from tests.support.failures import failed
from tests.support.result_samples import sample


def failures_of(*samples):
    failures = RunFailures()
    for second in samples:
        failures.record(second)
    return failures


def test_the_warmup_and_what_a_standstill_explains_are_left_out():
    seconds = [
        sample(at, warmup=at == 0, failed={Cause.TIMEOUT: 1}, failed_requests=(failed(at, at),)) for at in range(3)
    ]
    failures = failures_of(*seconds[:2])
    failures.record(seconds[2], StandstillEffect(failures=1, client_stall_s=0.0))
    assert list(failures.measured) == [failed(1, 1)]


def test_a_second_without_resets_ends_their_series():
    reset = {Cause.RESET: 1}
    seconds = [sample(second, failed=causes) for second, causes in enumerate([reset, {}, reset, reset])]
    assert failures_of(*seconds).consecutive_seconds_with_resets == 2
