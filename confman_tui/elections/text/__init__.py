"""The sentences about an election."""
