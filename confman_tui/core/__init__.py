"""Basics for all packages: clock, errors, paths, streams, event loop, child processes, the machine, and text."""
