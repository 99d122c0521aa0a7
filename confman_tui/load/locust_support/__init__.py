"""Embeds Locust as a library: its import, its logs, its CSV files and the use of its private names."""
