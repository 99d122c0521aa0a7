"""What keeps every app of the TUI sound at any speed of input, and after a bug of our own."""
