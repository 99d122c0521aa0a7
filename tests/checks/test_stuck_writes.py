"""Writes that hang at a follower long after others pass again are counted apart from the time without writes."""

from confman_tui.checks.stalled_writes import SlowWrite, StalledWriteCounter
from tests.support import result_samples

A, B = "http://127.0.0.1:1", "http://127.0.0.1:2"


def test_writes_that_outlast_the_election_are_counted_once_they_have_ended():
    slow: list[SlowWrite] = []
    stuck = StalledWriteCounter(slow)
    election = result_samples.election(origin=100.0, first_write_s=1.2)
    assert stuck.with_stalled_writes(election).stuck_writes == 0
    slow += [(100.5, 107.5, A), (100.6, 107.6, A), (100.2, 102.3, B)]
    # one that ended with the election, and one that began after it
    slow += [(100.0, 102.0, A), (101.3, 104.0, B)]
    assert stuck.updated_elections(108.0) == (), "others may still end"
    (found,) = stuck.updated_elections(109.0)
    assert (found.stuck_writes, round(found.stuck_s, 3), found.stuck_on) == (3, 7.0, " ".join(sorted((A, B))))
    assert stuck.updated_elections(110.0) == ()
    slow.append((101.1, 110.1, B))
    stuck.load_ended = True
    assert [one.stuck_writes for one in stuck.updated_elections(110.2)] == [4]
    # figures that come later keep the count
    assert stuck.with_stalled_writes(election).stuck_writes == 4
