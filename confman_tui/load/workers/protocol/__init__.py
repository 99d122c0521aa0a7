"""The communication between master and workers: encrypted sockets, message types and their validation."""
