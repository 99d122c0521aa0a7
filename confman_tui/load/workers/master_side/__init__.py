"""The master's part of a distributed run: starts and admits workers, directs them, and merges their counts."""
