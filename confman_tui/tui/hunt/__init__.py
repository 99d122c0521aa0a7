"""The dialog of a hunt's result."""
