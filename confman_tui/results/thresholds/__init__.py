"""Thresholds: the user's pass/fail criteria on a run's metrics, checked during the run and at its end."""
