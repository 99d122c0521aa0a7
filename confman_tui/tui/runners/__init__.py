"""Hunts and experiments on the dashboard's screen. Their runners start a new cluster and session for each step."""
