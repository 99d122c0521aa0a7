"""Finds the events of elections in the nodes' logs, with one parser for each Raft library. No I/O."""
