"""Runs one session on a new cluster, as a sample of ``ab`` and a trial of ``hunt`` do."""
