"""Measures the load: per-second counts, latency histograms, client stall, and the generator's own CPU use."""
