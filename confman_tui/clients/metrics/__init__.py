"""Parses the metrics that a node serves. Pure."""
