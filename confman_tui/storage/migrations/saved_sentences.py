"""Gives a sentence that was saved without its data today's terms."""

import re

_PRESENT_BY_OLD_PHRASE = {
    # Matches "1 acknowledged write different on a node for good", but not if the 1 is the last digit of a number.
    r"(?<![\d,])1 (?:acknowledged )?write different on a node for good": "1 key differs on a node",
    r"(?:acknowledged )?writes different on a node for good": "keys differ on a node",
    r"(?<![\d,])0 lost and 0 doubled updates": "no update lost or doubled",
    r"(?<![\d,])1 lost and 0 doubled updates": "1 lost update",
    r"(?<![\d,])0 lost and 1 doubled updates": "1 doubled update",
    r"(?<= lost) and 0 doubled(?= updates)|(?<![\d,])0 lost and (?=[\d,]+ doubled updates)": "",
    # Matches counts of zero, such as the ", 0 conflicts" of "40 swapped, 0 conflicts".
    r"(?<= swapped), 0 conflicts|, 0 indeterminate(?=\))|(?<= took effect), 0 recovered": "",
    r"(?<=\d )refused(?= writes? present)": "rejected",
    r"(?<=\b503 )not replicated": "outcome unknown",
    r"\b(add it|add them|this program) anew": r"\1 again",
    r"they are lost for good": "they are permanently lost",
}


def in_present_words(sentence: str) -> str:
    for pattern, phrase in _PRESENT_BY_OLD_PHRASE.items():
        sentence = re.sub(pattern, phrase, sentence)
    return sentence
