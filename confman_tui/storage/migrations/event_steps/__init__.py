"""The steps for the lines of an event log, by the release that made the change."""
