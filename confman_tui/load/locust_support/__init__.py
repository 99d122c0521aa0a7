"""Adapts Locust for use as a library: importing it, capturing its logs, writing its CSV files, using its internals."""
