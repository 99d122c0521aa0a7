"""The dialog of an experiment's result."""
