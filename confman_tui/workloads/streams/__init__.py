"""Watchers and lease holders, which run on asyncio beside the load."""
