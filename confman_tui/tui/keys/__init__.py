"""The TUI's keyboard keys: the table of actions, the rules for when each is available, and the user's keymap."""
