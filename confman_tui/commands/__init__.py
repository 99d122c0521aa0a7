"""The commands that show saved results, without a cluster."""
