"""Runs a cluster's nodes as local processes: launching, process control, and the relay for link faults."""
