"""Probes endpoints before a run: their system, protocols and certificates, and why one can't be used."""
