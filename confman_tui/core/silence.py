"""How often the nodes are polled, and after how long a silence means something.

Three things can fall silent: a node, our own polls, and the writes. A busy machine causes short silences in all three,
so the more a conclusion claims, the longer it waits. A refused connection is no silence: that node is down at once.

**A node** has seven thresholds. Suppose that a follower is paused at 0 s, just as a poll is sent to it:

    0.2 s   LATE_POLL_S             Polling speeds up. Nothing is said about the node yet.
    0.39 s  DEFAULT_POLL_TIMEOUT_S  The poll fails, and the card says "unresponsive", dated to 0 s.
    1 s     LONG_SILENCE_S          The silence can now be named as the cause of an election.
    1 s     FAULT_SILENCE_S         If we injected the pause, it counts as having taken effect.
    1.5 s   FAILURE_GRACE_S         Counted from the timeout, so at 1.9 s: health stops waiting for a sign of life.
    2 s     DOWN_AFTER_SILENCE_S    If we did not inject it, drills and the run's result count the node as down.
    3 s     MAX_BRIEF_SILENCE_S     An election's events no longer call the silence brief.

``--poll-timeout`` sets the second, and so shifts the fifth. All later ones need a failed poll, so none is reached
before the timeout: with ``--poll-timeout 2s``, a node that responds after 1.9 s was never silent. With the defaults,
a poll's interval and timeout add up to less than `LONG_SILENCE_S`, so that one failed poll alone explains nothing.

**Our polls** may be the silent ones: this program was suspended, no member can be reached, or a node throttles us. That
says nothing about the cluster, so what we knew expires:

    1 s     MIN_UNOBSERVED_S         The time is reported as not observed.
    2 s     MAX_AGE_WHILE_REFUSED_S  A node that throttles or denies the polls loses its last known state.
    3 s     MAX_POLL_GAP_S           A node that was not polled may have restarted meanwhile.
    30 s    MAX_EVIDENCE_AGE_S       Health drops what a node last reported.

**Writes** are timed by their acknowledgements, so ``--poll-timeout`` moves none of these:

    0.2 s   LATE_WRITE_S        Polling speeds up, and probe writes begin.
    0.3 s   MIN_DOWNTIME_S      No write at all is acknowledged: write downtime.
    1 s     STALL_THRESHOLD_S   One user waits, even if the others' writes succeed: a client stall.
    2 s     MIN_FINAL_OUTAGE_S  The downtime still lasts when the run ends: writes did not resume.

A late write comes before the shortest downtime, so that probe writes are there to time its end. On a slow cluster both
thresholds grow, with its usual latency and its usual gap between writes.
"""

DEFAULT_POLL_S = 0.25
"""The default of ``--poll``: the interval between two polls of a node. Each poll takes capacity from the load."""
DEFAULT_FAST_POLL_S = 0.05
"""The default of ``--poll-alert``: the interval after any sign of trouble."""

# A node is silent

LATE_POLL_S = 0.2
"""Shorter than the poll timeout, so that fast polling has begun when an election does."""
DEFAULT_POLL_TIMEOUT_S = 0.39
"""The default of ``--poll-timeout``. A paused node shows within 0.5 s of the poll, even if our event loop is late."""
STATUS_POLL_TIMEOUT_S = 1.5
"""The default of ``--poll-timeout`` for ``status``, which times no election and so can wait for a slow node."""
LONG_SILENCE_S = 1.0
"""The shortest usual election timeout: the other nodes need not have noticed a shorter silence."""
FAULT_SILENCE_S = 1.0
"""A shorter silence may be a busy node's. The fault is evidence too, so this is less than `DOWN_AFTER_SILENCE_S`."""
FAILURE_GRACE_S = 1.5
"""How long any health signal, polls included, must look bad before it counts: busy machines have brief hiccups."""
DOWN_AFTER_SILENCE_S = 2.0
"""A shorter silence that no fault explains is only a few late polls."""
MAX_BRIEF_SILENCE_S = 3.0
"""A busy node can miss polls for this long without having left the cluster."""

# Our polls are silent

MIN_UNOBSERVED_S = 1.0
"""A shorter time without evidence, beyond the poll interval, is a hiccup of a busy machine."""
MAX_AGE_WHILE_REFUSED_S = 2.0
"""Long enough that a rate limit which lets some polls through does not make the node's state flicker."""
MAX_POLL_GAP_S = 3.0
"""A longer gap leaves time to restart a node, or to restore it from a backup."""
MAX_EVIDENCE_AGE_S = 30.0
"""Older polls, checks and scrapes are neither used nor shown. The usual checks and scrapes come every 5 s."""

# Writes are silent

LATE_WRITE_S = 0.2
"""The lower limit of `cluster.polling_mode.late_write_s`."""
LATE_FIRST_WRITE_S = 1.0
"""Replaces `LATE_WRITE_S` while the cluster's write latency is not known yet."""
MIN_DOWNTIME_S = 0.3
"""The lower limit of `cluster.downtime.usual_writes.longest_normal_gap_s`; a shorter gap is a slow write."""
LATE_ACK_S = 0.5
"""Writes that resume this soon after the load's end did so with its last requests."""
STALL_THRESHOLD_S = 1.0
"""Counted from a request's start or, for the writes that an election held up, from when the others resumed."""
LONG_STALL_EXCESS_S = 1.0
"""A client stall that outlasts the write downtime by more than this is what clients felt, and so is shown first."""
MIN_FINAL_OUTAGE_S = 2.0
"""A shorter outage, of the writes or of a node, may be an ordinary election, a slow write or a late poll."""
