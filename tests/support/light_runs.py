"""Flags that keep a run on real servers cheap."""

PATIENT = ["--poll-timeout", "2s"]
"""A busy machine fails no poll."""
CALM = [*PATIENT, "--poll-alert", "250ms"]
"""For runs that time no incident: polling never speeds up."""
BRIEF_RUN = ["--headless", "--duration", "0.5s", *CALM]
