"""Reports single writes to a `WriteStream`, which the program feeds in batches."""

from confman_tui.cluster.downtime.write_stream import WriteStream


def acknowledge(stream: WriteStream, at: float, started: float, intended: float | None = None, node: str = "") -> None:
    stream.record_acknowledgements([(at, started, started if intended is None else intended, node)])
