"""Thresholds: the user's pass/fail criteria on a run's metrics, checked during the run and at its end.

A threshold compares one aggregate of a metric with a limit. `grammar` parses it, `metrics` lists what it can name, and
`selection` picks those of a run. It is *pending*, *passed*, *failed* or, at the end, *unknown* or *inconclusive*.
There are two kinds:

- Over the whole run. `live` shows a provisional state every second, and `evaluation` decides from the run's result.
- Over a sliding window. `live` checks each full window, and decides alone: one failed window fails the threshold.

Invariants:

- A threshold without a value never passes: it ends as unknown.
- A lower bound can fail an upper limit. If it does not, the threshold is inconclusive (`bounds`).
- A latency includes the requests that timed out or got no response, as lower bounds (`unanswered`).
- Write downtime is measured only while something writes. Without writes, a limit on it is inconclusive.
- A threshold that fails only because our load generator stood still, as after ^Z, is inconclusive and aborts nothing
  (`observed`).
- An upper limit on the length of write downtime passes only if it also holds with the measurement's ± added.
- A whole run's count that is still below its required minimum is pending, not failed, so it can't abort the run.
- A threshold that has aborted the run stays failed. Of repeated runs, the worst result counts.

Example, with one write a second:

    latency in ms          10        10       150        10        10
    write.avg<50ms         pending   passed   failed     passed    passed    the average ends at 38 ms
    write.avg[2s]<50ms     pending   passed   failed     failed    failed    80 ms, in 2 of 4 windows

With ``abort``, either would have ended the run after the third second.
"""
