"""What the names and labels of all metrics have in common."""

from confman_tui.core.secret import hide_in_output
from confman_tui.core.text.cell_width import one_line

PREFIX = "confman_tui"


def label_value(text: str) -> str:
    """Return a node's text without secrets, of bounded length, and without characters that UTF-8 can't encode."""
    return one_line(hide_in_output(text))
