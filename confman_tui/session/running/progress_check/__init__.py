"""Runs the check of `confman_tui.checks.progress` during a run: its requests, and its pause of the load."""
