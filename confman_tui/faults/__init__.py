"""Faults on nodes: which are allowed, how they are injected and undone, and how a node recovers."""
