"""Monitors that turn observations of the cluster and this machine into events."""
