"""The operations of a run and their outcomes. No network."""
