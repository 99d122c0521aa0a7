"""Graphs: what they show, the process that draws them, and that process's client in the TUI."""
