"""The live view of ``confman-tui hunt``, and the dialog of a saved hunt."""
