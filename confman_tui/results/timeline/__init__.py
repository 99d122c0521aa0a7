"""What happened to the cluster during a run: recorded events, leaders, node states and write downtime."""
