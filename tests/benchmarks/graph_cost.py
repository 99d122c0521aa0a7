"""Measures the CPU time in which the TUI's thread draws the timeline with its graphs, once per sample.

``python -m tests.benchmarks.graph_cost``; takes a few seconds. The load's requests can wait for this long. The bound is
relative to the time in which plotext draws the same picture's series, so that it holds on any machine.
"""

import argparse
import statistics
import time

import msgspec
from rich.style import Style

from confman_tui.session.events import SampleRecorded
from confman_tui.tui.charts.axis import TimeWindow
from confman_tui.tui.charts.graphs import LatencyPlot, ThroughputPlot
from confman_tui.tui.charts.rendering.drawing import draw
from confman_tui.tui.charts.rendering.spec import GraphSpec, Rows
from confman_tui.tui.charts.strips import StripCache, row_of
from confman_tui.tui.time_series.store import History
from tests.benchmarks import paired
from tests.support.chart_history import NODES, T0, Feed
from tests.support.stacked import NAMES, samples_of, stack_of

BOUND = 0.6
SIZES = {"120x40": (118, 24), "200x50": (130, 38)}
"""The cells of the timeline on a screen of that size."""
STYLES = [Style(color="#56b4e9", bgcolor="#121212")] * 100


def drawing_times_ms(size: tuple[int, int], times: int) -> list[tuple[float, float]]:
    """Draw a full minute that scrolls on by a second each time. Return the times of the TUI and of the renderer."""
    history, feed, window, strips = History(), Feed(T0), TimeWindow(60.0), StripCache()
    stack, numbers, took = stack_of(ThroughputPlot(), LatencyPlot()), dict[str, int](), []
    ends = (T0 + number / 200 + number * 7 % 11 / 100 for number in range((60 + times) * 200))
    requests = ((at, "GET" if place % 3 else "PUT", 2.0 + place * 37 % 101, None) for place, at in enumerate(ends))
    for sample in samples_of(T0, 60 + times, requests):
        for event in feed.until(sample.end):
            if not isinstance(event, SampleRecorded):
                history.apply(event)
        history.apply(SampleRecorded("mixed-10u", sample, NODES[0], 6))
        started = time.thread_time()
        picture = stack.picture(window.axis(sample.end), history, NAMES, size, None)
        request, paused = msgspec.json.encode(picture.spec), time.thread_time()
        response = msgspec.json.encode(draw(msgspec.json.decode(request, type=GraphSpec)))
        renderer_s = time.thread_time() - paused
        rows = picture.with_series(msgspec.json.decode(response, type=Rows))
        strips.update(
            [row_of(row, lambda role: numbers.setdefault(role, len(numbers))) for row in rows], STYLES, size[0]
        )
        took.append(((time.thread_time() - started - renderer_s) * 1000, renderer_s * 1000))
    return took[60:]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--times", type=int, default=60)
    times = parser.parse_args().times
    ratios = []
    for name, size in SIZES.items():
        pairs = drawing_times_ms(size, times)
        ratio = paired.Ratio(name, at_most=BOUND, values=[tui_ms / renderer_ms for tui_ms, renderer_ms in pairs])
        tui_ms, renderer_ms = map(statistics.median, zip(*pairs, strict=True))
        print(f"{ratio}; median {tui_ms:.1f} ms on the TUI's thread, {renderer_ms:.1f} ms in the renderer")
        ratios.append(ratio)
    return paired.exit_code(ratios)


if __name__ == "__main__":
    raise SystemExit(main())
