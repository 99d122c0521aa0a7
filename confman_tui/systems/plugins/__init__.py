"""Adapts a plug-in to the rest of the program; `adapter` is the entry."""
