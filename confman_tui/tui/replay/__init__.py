"""Replays a saved run in the TUI or as a terminal recording, by feeding its events to the live widgets."""
