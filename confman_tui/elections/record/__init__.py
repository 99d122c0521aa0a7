"""Gives each election its events, its delays and its diagnosis."""
