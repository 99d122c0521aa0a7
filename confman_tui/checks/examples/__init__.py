"""The example of a violation: the history of one key."""
