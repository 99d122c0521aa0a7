"""Measures write downtime as it happens. No I/O."""
