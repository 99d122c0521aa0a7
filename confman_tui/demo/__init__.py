"""The demo cluster: local processes that serve Confman's API on real Raft (PySyncObj), or that run etcd."""
