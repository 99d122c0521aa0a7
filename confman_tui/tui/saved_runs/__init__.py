"""The run history in the TUI: the table of saved runs, a single run, and two runs compared."""
