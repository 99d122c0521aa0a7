"""Identifies the code that nodes run, by the contents of its files."""
