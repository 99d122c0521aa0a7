"""Builds and parses the watch and lease requests of the systems that support them. No I/O."""

from collections.abc import Mapping
from typing import Final

from confman_tui.systems.streams.consul import ConsulStreams
from confman_tui.systems.streams.etcd import EtcdStreams
from confman_tui.systems.streams.interface import Streams

STREAMS: Final[Mapping[str, Streams]] = {"etcd": EtcdStreams(), "consul": ConsulStreams()}
"""The request builders by system name (`Facts.name`). Confman's API has neither watches nor leases."""
