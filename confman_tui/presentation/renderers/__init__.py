"""Lays a `ResultPage` out. A renderer computes nothing, chooses nothing and parses nothing."""
