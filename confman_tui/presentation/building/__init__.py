"""Builds the `ResultPage` of each kind of result, in the same way for a live result and a saved one."""
