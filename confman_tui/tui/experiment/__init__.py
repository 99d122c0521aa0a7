"""The live view of ``confman-tui ab``, which also shows a saved experiment."""
