"""What is sent to a cluster."""
