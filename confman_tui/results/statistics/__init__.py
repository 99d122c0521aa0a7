"""Statistics of results: the spread of repeated runs, significance tests, and the knee of a curve."""
