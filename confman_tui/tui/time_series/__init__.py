"""The data behind the timeline and the graphs, with bounded memory: samples, node states, writes and reads."""
