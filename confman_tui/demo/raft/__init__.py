"""A demo node's Raft: PySyncObj with our own transport, pre-vote, read barrier and metrics."""
