"""Shell completion. It runs at each TAB, so it imports little, only reads, and runs none of the user's code."""
