"""The cluster under test: finding it, connecting to it, and the benchmark's data on it."""
