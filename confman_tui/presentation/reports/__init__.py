"""Shareable reports on saved runs: HTML with charts, Markdown for a CI summary, and JUnit XML."""
