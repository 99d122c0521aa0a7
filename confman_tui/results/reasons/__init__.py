"""Which findings a result has, and how they count in its verdict."""
