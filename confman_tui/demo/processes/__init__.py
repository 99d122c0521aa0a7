"""Starts, stops and injects faults into the processes of a demo cluster (Confman's API or etcd)."""
