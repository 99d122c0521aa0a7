"""What the dashboard shows, as a plain model without Textual, and how the session's events change it."""
