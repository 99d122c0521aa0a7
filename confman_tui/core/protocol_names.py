"""The display names of etcd's protocols, and the "protocol: NAME" line that results contain."""

ETCD_PROTOCOLS = {"http": "HTTP (etcd's JSON gateway)", "grpc": "gRPC"}


def protocol_line(name: str) -> str:
    return f"protocol: {name}"
