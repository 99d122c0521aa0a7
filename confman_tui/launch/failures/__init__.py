"""Tells a local node's crash from a sound shutdown, and from a failure of this machine."""
