"""Parses the metrics that a node serves. No I/O."""
