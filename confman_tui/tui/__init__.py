"""The TUI (Textual, plotext): shows the session's events, and turns keys into commands for the session."""
