"""The text of ``--help-thresholds``: the threshold syntax and the available metrics."""

from textwrap import wrap

from confman_tui.results.thresholds.grammar import MAX_WINDOW_S, OPERATORS
from confman_tui.results.thresholds.live import SETTLING_TIME_S
from confman_tui.results.thresholds.metrics import METRICS

_WIDTH = 100
_INTRO_PARAGRAPHS = (
    "A threshold is a pass/fail criterion for a run; the exit code is 9 if one fails or has no data: [SCENARIO:] "
    "METRIC.AGGREGATION[WINDOW] OPERATOR NUMBER[UNIT] [abort]",
    "Examples: 'write.p(99)<50ms', 'read.rps>1000', 'failures.rate<1%', 'downtime.max<5s', 'elections.count==0', "
    "'lost.count==0', 'write-10u: write.p(99)[10s]<80ms abort'",
    "Without a metric it is about all requests, and p(99) may be written p99: 'p99<50ms' is 'requests.p(99)<50ms'.",
    "With -f, one request name is selected as in 'requests{name:login}.p(99)<50ms' or 'failures{name:login}.rate<1%'.",
    f"Operators: {' '.join(OPERATORS)}. Times take us, ms or s (a latency without a unit is in ms, as in k6); "
    "sizes take kb, mb or gb; "
    "failure rates take % or a fraction below 1.",
    f"[10s] checks a sliding window of ten seconds, once per second (1 to {MAX_WINDOW_S}); checking starts with "
    "the first full window, and the threshold fails if any window fails.",
    "A value that is only a lower bound, such as downtime that had not ended, can fail an upper limit but not pass "
    "it: the exit code is then 11, unless something failed. Downtime is measured only while the load or --probe "
    "writes.",
    "abort ends the run, its repeats and its series as soon as it fails; other scenarios continue. Averages, "
    f"percentiles and rates over the whole run are not checked in its first {SETTLING_TIME_S:g} s, "
    "and minimum counts only "
    "at its end.",
    'Without a scenario it applies to every scenario that has the metric. In the settings file: threshold = "…" or '
    'an array, or a table [threshold] with a line for each scenario, or all: write-10u = ["write.p(99)<50ms"]',
)


def help_text() -> str:
    lines = [line for paragraph in _INTRO_PARAGRAPHS for line in (*wrap(paragraph, _WIDTH, break_on_hyphens=False), "")]
    name_width = max(len(metric.name) for metric in METRICS)
    lines.append(f"{'metric':<{name_width}}  meaning; aggregations ([N s]: windows allowed)")
    for metric in METRICS:
        window = " [N s]" if metric.supports_windows else ""
        text = f"{metric.description}; {', '.join(metric.aggregation_labels)}{window}"
        first, *more = wrap(text, _WIDTH - name_width - 2)
        lines += [f"{metric.name:<{name_width}}  {first}", *(" " * (name_width + 2) + line for line in more)]
    return "\n".join(lines)
