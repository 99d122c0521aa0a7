"""Tables of test cases in which each row begins with the name of its situation."""

import pytest


def cases(names, rows_by_situation):
    """Like `pytest.mark.parametrize`, with the keys of the dictionary as the ids."""
    return pytest.mark.parametrize(names, list(rows_by_situation.values()), ids=list(rows_by_situation))
