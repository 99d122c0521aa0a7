"""How a gRPC call can end without a status. Its connection is not used again."""


class GrpcError(Exception):
    """The call may or may not have been applied, unless a subclass says otherwise."""


class MalformedError(GrpcError):
    """The server violates HTTP/2, gRPC or protobuf."""


class TooLargeError(GrpcError):
    """A response exceeds a size limit."""


class InterruptedCallError(GrpcError):
    """The stream or the connection ended before the status."""


class NotProcessedError(InterruptedCallError):
    """The call was certainly not applied: it was never sent, or the server says so (RFC 9113, 8.7)."""
