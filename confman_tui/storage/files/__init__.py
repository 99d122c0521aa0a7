"""Writes the files of the output folder (JSON documents and CSV tables), and reads them back with checks."""
