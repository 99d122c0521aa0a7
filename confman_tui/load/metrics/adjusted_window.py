"""Adjusts the measured window of a finished run, where its successes over the recorded window would be a wrong rate.

A count has edges that a duration lacks. The time until the last response includes a wait in which an open loop has
nothing more to send, and the time in which the server still works for the warm-up. With ``--count 100``:

                                                                last response   window   throughput
    10 users, and each request takes 0.1 s                      1 s             1 s      100
    50 users on a server that serves 100/s, after a warm-up     1.5 s           1 s      100
    50/s, and each request takes 1.5 s                          3.48 s          2 s      50
    1,000/s on a server that serves 5/s                         20 s            20 s     5
"""

from math import floor

from msgspec import structs

from confman_tui.load.metrics.load_end import LoadEnd
from confman_tui.load.metrics.request_sums import RequestSums
from confman_tui.measurement.window import WindowTimes

_MIN_WINDOW_FOR_BACKLOG_S = 1.0
"""In less time, too few responses arrive to compute a rate from."""
_NEGLIGIBLE_SHARE = 0.03
_SAME_MOMENT_S = 1e-5


def counted_window(
    recorded: WindowTimes, end: LoadEnd, busy_s: float, sums: RequestSums, of_members: RequestSums
) -> WindowTimes:
    """Return the window, given the one that was ``recorded``. ``busy_s`` is what the users need for the requests and
    their think time. A window that lasts until the last response is reopened in both sums, since it has no backlog.

    - A duration or a stop came before the last response: the window stays, as without a count.
    - An open loop sent its requests on time: the window is the time in which they were due, as with a duration.
    - Otherwise it lasts until the last response, less the share of the warm-up's requests among the responses. Those
      may have been nearly done when it began, so it is no shorter than ``busy_s``.
    """
    assert end.last_response_s is not None
    until_last_s = end.last_response_s - recorded.start_s
    wait_s = until_last_s - recorded.length_s
    # Rounded down, so that a run that keeps its rate is not a millionth below it.
    scheduled_s = floor(end.scheduled_s * 1e6 + 1e-3) / 1e6
    if abs(wait_s) > _SAME_MOMENT_S and not _is_short_and_fell_behind(recorded, wait_s, sums):
        is_as_scheduled = abs(recorded.length_s - scheduled_s) < _SAME_MOMENT_S
        return structs.replace(recorded, length_s=scheduled_s) if is_as_scheduled else recorded

    if recorded.is_open_loop:
        sums.reopen_window()
        of_members.reopen_window()
    own_s = until_last_s
    if from_warmup := sums.ok_from_warmup:
        own_share = sums.requests / (sums.requests + from_warmup)
        own_s = min(until_last_s, max(own_share * until_last_s, busy_s))
    length_s = round(max(own_s, scheduled_s), 6)
    return structs.replace(recorded, start_s=end.last_response_s - length_s, length_s=length_s)


def _is_short_and_fell_behind(window: WindowTimes, wait_s: float, sums: RequestSums) -> bool:
    """Return whether an open loop was too short to measure a backlog, and its last response took longer than usual. In
    a growing queue, that takes twice the median. A single request has no others to compare with."""
    if not window.is_open_loop or window.length_s >= _MIN_WINDOW_FOR_BACKLOG_S:
        return False
    latencies = sums.latencies_of()
    (usual_us,) = latencies.nearest_ranks([50.0]) if latencies.total > 1 else (0,)
    return wait_s > usual_us / 1e6 + _NEGLIGIBLE_SHARE * window.length_s


def window_without_cut_off(recorded: WindowTimes, end: LoadEnd, sums: RequestSums) -> WindowTimes:
    """Return the window less the share of the warm-up's responses, if Locust has cut off the requests that usually make
    up for them at the end.

    Example: 50 users of a locustfile wait for a server that serves 100/s. In 2 s it answers 50 requests of the warm-up
    and 150 of the run, whose last 50 are cut off. So those 150 took 1.5 s."""
    ok = sums.ok.total()
    unmatched = min(sums.ok_from_warmup - sums.ok_after_window, end.cut_off_requests)
    if not ok or unmatched <= _NEGLIGIBLE_SHARE * ok:
        return recorded
    length_s = round(recorded.length_s * ok / (ok + unmatched), 6)
    return structs.replace(recorded, start_s=recorded.start_s + recorded.length_s - length_s, length_s=length_s)
