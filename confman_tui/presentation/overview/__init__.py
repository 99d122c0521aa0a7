"""The top of a result, for the TUI and for a terminal: the verdict, a row of tiles, and one line per warning."""
