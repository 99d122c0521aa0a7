"""A run's events as a file: recording and replay."""
