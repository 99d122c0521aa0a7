"""Checks and exports of saved histories, without a cluster."""
