"""The live list of a run's failed requests, by cause, node and reply."""
