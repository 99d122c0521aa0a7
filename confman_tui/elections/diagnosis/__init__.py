"""Finds the causes that the recorded evidence allows. `first_signs.diagnose` is the entry."""
