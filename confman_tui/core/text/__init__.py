"""Helpers for text: file encodings, terminal glyphs, plurals and the lines of server logs."""
