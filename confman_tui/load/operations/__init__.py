"""Builds the requests of a workload: chooses each operation, its key and its value, and checks the response."""
