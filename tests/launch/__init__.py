"""Launched clusters: process control and the relay."""
