"""One item of a run's one-line summary. Its topic decides what is shortened or left out when space is short."""

from enum import IntEnum, auto
from typing import NamedTuple


class HeadlineTopic(IntEnum):
    """What a headline metric is about, the most important first."""

    STOPPED = 0
    """That a search, series or drill did not reach its end."""
    LONG_STALL = auto()
    """A client stall that outlasts the write downtime."""
    LINEARIZABILITY = auto()
    CAPACITY = auto()
    LOST_WRITES = auto()
    RESTARTS = auto()
    """The progress of a rolling restart."""
    THROUGHPUT = auto()
    P99 = auto()
    CLIENT_STALL = auto()
    DOWNTIME = auto()
    ELECTIONS = auto()
    OTHER = auto()
    RUN_COUNT = auto()


class HeadlineMetric(NamedTuple):
    """One result as text, such as ``0 of 1,758 acknowledged writes lost``."""

    topic: HeadlineTopic
    text: str
    short: str = ""
    """The text for a narrow line, such as ``0 lost``; empty if there is no shorter one."""

    @classmethod
    def with_detail(cls, topic: HeadlineTopic, short: str, detail: str) -> HeadlineMetric:
        return cls(topic, short + detail, short)
