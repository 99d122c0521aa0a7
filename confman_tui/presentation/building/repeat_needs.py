"""What a page says must be added to the commands that repeat its runs."""

from collections.abc import Iterable

from confman_tui.core.secret import HIDDEN
from confman_tui.core.text.shell_line import shell_line
from confman_tui.presentation.page import RepeatAdditions
from confman_tui.settings.repeat_needs import RepeatNeed, typed_commands
from confman_tui.wording.repeats import repeat_notes


def repeat_additions(needs: Iterable[RepeatNeed]) -> RepeatAdditions:
    """Return the notes, and for the terminal the user's own commands in place of the note on them."""
    distinct = list(dict.fromkeys(needs))
    words = [word for need in distinct for word in typed_commands.get(need, ())]
    others = [need for need in distinct if need not in typed_commands]
    if any(HIDDEN in word for word in words):
        others.append(RepeatNeed.HIDDEN_VALUES)
    return RepeatAdditions(repeat_notes(distinct), f" {shell_line(words)}" if words else "", repeat_notes(others))
