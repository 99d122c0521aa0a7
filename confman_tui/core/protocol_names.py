"""The names of etcd's protocols in results, shared by the code that writes a remark and the code that shows it."""

ETCD_PROTOCOLS = {"http": "HTTP (etcd's JSON gateway)", "grpc": "gRPC"}


def protocol_remark(name: str) -> str:
    """Return the remark on a run that used the protocol with this name."""
    return f"protocol: {name}"
