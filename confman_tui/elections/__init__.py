"""Elections: when they were, why, and what the nodes did. No I/O.

tracking/    opens and closes an election, and gives it its times and its `cause`, which thresholds use
raft_logs/   turns the nodes' log lines into events
record/      gives an election its events, its delays and its diagnosis
evidence/    what was recorded around an election, or around write downtime without one
diagnosis/   the causes that this evidence allows, as a pure function of it
text/        the sentences about all that
"""
