"""The names of etcd's protocols in results, shared by the code that writes a remark and the code that shows it."""

ETCD_PROTOCOLS = {"http": "HTTP (etcd's JSON gateway)", "grpc": "gRPC"}


def protocol_remark(name: str) -> str:
    return f"protocol: {name}"
