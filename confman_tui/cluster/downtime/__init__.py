"""Measures write downtime while it happens, for the elections that it belongs to. Pure."""
