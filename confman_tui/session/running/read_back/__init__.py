"""The nodes from which a run's keys, counters and claim are read back, and how far each has caught up.
`confman_tui.checks.durability` has the model."""
