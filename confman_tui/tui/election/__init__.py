"""The election view: one election on the whole screen."""
