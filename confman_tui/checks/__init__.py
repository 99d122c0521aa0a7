"""Checks of what a run recorded."""
