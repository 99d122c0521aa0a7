"""Turns runs into results and saved files."""
