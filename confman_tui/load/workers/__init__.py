"""Generates load from several processes with Locust's master and workers, with exact metrics and write logs."""
