"""Uses Locust as a library: its import, its logs, its CSV files and its private names."""
