"""The view of one node, and the faults that are offered for it."""
