"""A progress bar as text."""

BAR_WIDTH = 20


def bar_parts(share_done: float, width: int = BAR_WIDTH) -> tuple[str, str, str]:
    """Return the bar's filled part, its empty part, and the percentage."""
    share = max(0.0, min(1.0, share_done))
    filled = round(share * width)
    return "━" * filled, "─" * (width - filled), f" {share:4.0%}  "


def bar_text(activity: str, share_done: float) -> str:
    return "".join(bar_parts(share_done)) + activity
