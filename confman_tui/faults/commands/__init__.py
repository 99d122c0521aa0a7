"""Runs the user's fault commands, in the guard process."""
