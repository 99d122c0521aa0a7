"""Turn what is observed of the cluster and this machine into events."""
