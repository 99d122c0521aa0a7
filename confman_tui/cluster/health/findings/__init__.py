"""The kinds of health findings: each is a small class with its data, its sentence and its advice.

The rules only fill in the data, and logic only reads the data. The words are here, and not in `confman_tui.wording`,
because checks and faults quote them::

    finding = MemberDown(members=("a",), error="timed out", timed_out=True)
    finding.text  # "a is down (timed out)", for JSON
    finding.shown_text  # "a is unresponsive (timed out)"
    finding.past_text  # "a was unresponsive (timed out)"

A finding is saved with the names of its class and fields. If either is renamed, saved runs show the saved sentence.
"""
