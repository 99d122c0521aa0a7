"""Checks that every acknowledged write is still on every node."""
