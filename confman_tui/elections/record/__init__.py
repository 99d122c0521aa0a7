"""Collects, explains and words what the nodes did in an election."""
