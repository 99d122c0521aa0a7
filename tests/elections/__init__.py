"""Tests of `confman_tui.results.comparison`."""
