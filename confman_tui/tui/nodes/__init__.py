"""Selecting one node on the dashboard, and the view of that node."""
