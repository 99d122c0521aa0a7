"""A small graph to draw."""

from confman_tui.tui.charts.rendering.spec import GraphSpec, Layer


def spec(width: int = 60, height: int = 12) -> GraphSpec:
    """Three bars."""
    return GraphSpec(width, height, [Layer("bars", "ok", [(0, 2.0), (10, 8.5), (20, 4.0)])])
