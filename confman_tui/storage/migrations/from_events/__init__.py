"""Derives from a run's recorded events what its release did not yet compute, such as the diagnosis of an election.

This takes today's analysis, which works on models, so it comes after the steps on JSON.
"""
