"""The kinds of faults, the ways of injecting them, and their schedules."""
