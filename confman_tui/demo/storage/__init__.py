"""A demo node's key-value store and its files: journal, snapshot, term and vote."""
