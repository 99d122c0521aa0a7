"""The terminal below Textual: its colours, its clipboard and its escape codes."""
