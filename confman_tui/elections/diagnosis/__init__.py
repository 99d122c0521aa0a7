"""Finds the causes that the recorded evidence allows. `rules.diagnose` is the entry."""
