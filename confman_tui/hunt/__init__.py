"""``confman-tui hunt``: searches for a violation with a trial for each pattern, and shrinks what it finds."""
