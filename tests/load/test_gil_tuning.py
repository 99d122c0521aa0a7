"""A run freezes the objects that exist, on every version of Python."""

import subprocess
import sys

import pytest

# A process of its own, because the suite has frozen its objects.
_PROGRAM = """
import gc
from confman_tui.core.importing import collector_paused
from confman_tui.load.gil_tuning import tuned_gil_and_gc

def is_searched(thing):
    return any(found is thing for found in gc.get_objects())

existing = []
{before}
with collector_paused():
    pass
with tuned_gil_and_gc():
    print(is_searched(existing))
print(is_searched(existing))
"""


@pytest.mark.parametrize(("before", "is_searched_afterwards"), [("gc.collect()", True), ("gc.freeze()", False)])
def test_no_collection_in_a_run_searches_the_objects_from_before_it(before, is_searched_afterwards):
    printed = subprocess.check_output([sys.executable, "-c", _PROGRAM.format(before=before)], text=True)
    assert printed.split() == ["False", str(is_searched_afterwards)]
