"""A restart of the whole cluster by somebody else: its record, and how it is told from a closed tunnel."""
