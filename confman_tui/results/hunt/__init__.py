"""A hunt's trials, what counts as a violation in them, and its verdict."""
