"""Read-only monitoring."""
