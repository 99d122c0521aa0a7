"""Words one node's requests of the last second, for its card and its view."""

from confman_tui.core.text import numbers
from confman_tui.core.text.numbers import compact_rate, compact_seconds
from confman_tui.measurement.sample import NodeSample, SecondSample
from confman_tui.results.slow_nodes import is_outlier
from confman_tui.session.events import Phase
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.text import Part, PartRank
from confman_tui.tui.time_series.samples import has_a_rate


def current_sample(frame: Frame) -> SecondSample | None:
    """Return the load's last second if it has a rate: it is long enough, and the users still start requests."""
    sample = frame.live_sample
    if sample is None or frame.state.phase is Phase.STOPPING:
        return None
    return sample if has_a_rate(sample) else None


def load_parts(frame: Frame, node: str, theme: ThemeStyles) -> list[Part]:
    """Return the node's successful requests per second and their p99; nothing if they are unknown. Failed and hanging
    requests are in neither, so a narrow card keeps those longest: the node must not look fast."""
    sample = current_sample(frame)
    if sample is None or (requests := sample.of_node(node)) is None:
        return []
    per_s = requests.ok / (sample.end - sample.start)
    style = theme.strong if requests.ok else theme.dim
    problems = _problem_parts(requests, theme)
    rate = f"{numbers.rate(per_s) if per_s else 0} req/s"
    parts = [Part(rate, style, rank=PartRank.PRIMARY, short=compact_rate(per_s), short_rank=PartRank.SECONDARY)]
    if requests.p99_us is not None:
        text = f"p99 {numbers.milliseconds(requests.p99_us)} ms"
        short = compact_seconds(requests.p99_us / 1e6)
        mark = ""
        if is_outlier(sample, node):
            mark = "▲"
            style = f"bold {theme.warn}"
        parts.append(
            Part(
                f"{mark} {text}".lstrip(),
                style,
                rank=PartRank.PRIMARY if problems else PartRank.ESSENTIAL,
                short=f"{mark}p99 {short}",
                short_rank=PartRank.SECONDARY,
                terse=(f"{mark}{short}",),
            )
        )
    return [*parts, *problems]


def _problem_parts(requests: NodeSample, theme: ThemeStyles) -> list[Part]:
    parts = []
    if requests.failed:
        parts.append(Part(f"{requests.failed:,} failed", theme.alarm, terse=("fails",)))
    if requests.is_hanging:
        text = f"waiting {numbers.short_seconds(requests.waiting_s)}"
        short = f"wait {compact_seconds(requests.waiting_s)}"
        parts.append(Part(text, theme.warn, short=short, short_rank=PartRank.SECONDARY, terse=("waits",)))
    return parts
