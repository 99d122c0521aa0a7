"""Upgrades an exit reason that was saved as text: in a result, a drill, a watch or an experiment's sample."""

from confman_tui.core.errors import Reason
from confman_tui.core.text.cell_width import one_line
from confman_tui.storage.migrations.chain import Document

_UNRELIABLE_WORDS = (Reason.NONE, Reason.NO_SUCCESS, Reason.DOWNTIME_OVER_LIMIT)
_WORD_BY_PHRASE = {
    "no round could be judged": Reason.NO_ROUND_CHECKED,
    " did not come back: ": Reason.NOT_RECOVERED,
    " holds could not be shown": Reason.DOWNTIME_NOT_CHECKED,
    " s was broken in ": Reason.DOWNTIME_OVER_LIMIT,
    "the program was ended while it ran": Reason.INTERRUPTED,
}


def fix_reason_word(reason: Document) -> None:
    """Set the ``word`` of a saved reason from its ``text``. Early releases saved no word, or one word for all reasons
    with the same exit code. A reason with any other word stays as it is."""
    saved, text = reason.get("word", ""), reason["text"]
    if saved in _UNRELIABLE_WORDS:
        word = next((word for phrase, word in _WORD_BY_PHRASE.items() if phrase in text), saved)
        reason["word"] = str(word or one_line(text.partition(": ")[0], 40))
