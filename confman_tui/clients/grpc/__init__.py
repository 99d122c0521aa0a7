"""etcd over gRPC. Callers send and receive what the JSON gateway would, and this package translates it."""
