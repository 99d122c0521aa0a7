"""The session behind both front ends: finds the cluster, seeds data, runs scenarios, injects faults."""
