"""Renderer-independent graphs of results, for the terminal and for HTML reports."""
