"""A session's events as lines of text or JSON, and the progress bar below them."""
