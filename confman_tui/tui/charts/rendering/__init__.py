"""The renderer process, which draws the series of every graph with plotext, and its client in the TUI."""
