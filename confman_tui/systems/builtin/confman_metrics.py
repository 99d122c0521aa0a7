"""The Prometheus metric names of Confman's nodes (from its Raft library, DotNext), and their labels and values."""

from typing import Final

PATH: Final = "/metrics"
CONTENT_TYPE: Final = "text/plain; version=0.0.4; charset=utf-8"

DEMO_TARGET_INFO: Final = 'target_info{service_name="confman-tui demo"}'
"""The series by which the demo's nodes name themselves."""

TO_CANDIDATE: Final = "transitions_to_candidate_count_total"
TO_LEADER: Final = "transitions_to_leader_count_total"
TO_FOLLOWER: Final = "transitions_to_follower_count_total"
HEARTBEATS: Final = "broadcast_time_milliseconds"
"""The histogram of the time that the leader takes for one round of heartbeats."""
APPLIES: Final = "entries_apply_duration_milliseconds"
FLUSHES: Final = "entries_flush_duration_milliseconds"
COMMITS: Final = "entries_commit_count_total"
APPENDED: Final = "entries_append_count_total"
APPLIED: Final = "entries_apply_count_total"
DELETED: Final = "entries_deleted_bytes"
"""The histogram of the bytes that log compactions removed from disk."""

RESPONSES: Final = "response_time_milliseconds"
"""The histogram of the other nodes' response times, with the labels `PEER` and `MESSAGE`."""
PEER: Final = "dotnext_raft_client_address"
MESSAGE: Final = "dotnext_raft_client_message"
APPEND: Final = "AppendEntries"
"""`APPEND` and `PRE_VOTE` are Raft message types, used as values of the label `MESSAGE`."""
PRE_VOTE: Final = "PreVote"

BUCKETS_MS: Final = (0, 5, 10, 25, 50, 75, 100, 250, 500, 750, 1000, 2500, 5000, 7500, 10000)
"""The upper bounds of the histogram buckets. A final bucket without an upper bound follows them."""
