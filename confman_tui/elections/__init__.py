"""Elections: their measurement, their events, the diagnosis of their cause, and its sentences. No I/O."""
