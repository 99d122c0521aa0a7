"""Checks reads for staleness, linearizability and availability."""
