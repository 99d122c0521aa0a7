"""`ViolationCount`: the data behind a reason whose saved word, which scripts compare, is not what people see."""

from enum import StrEnum

import msgspec

from confman_tui.core.text.numbers import counted

KIND_KEY = "violation_kind"
COUNT_KEY = "violation_count"
"""Under these names, a finding without statements has the count among its metrics."""


class CountedKind(StrEnum):
    DIVERGED_KEYS = "diverged_keys"
    DIVERGED_COUNTERS = "diverged_counters"
    REJECTED_WRITES = "rejected_writes"
    LOST_UPDATES = "lost_updates"
    DOUBLED_UPDATES = "doubled_updates"


_SINGULAR_AND_PLURAL: dict[str, tuple[str, str]] = {
    CountedKind.DIVERGED_KEYS: ("key differs", "keys differ"),
    CountedKind.DIVERGED_COUNTERS: ("counter differs", "counters differ"),
    CountedKind.REJECTED_WRITES: ("rejected write present", "rejected writes present"),
    CountedKind.LOST_UPDATES: ("lost update", "lost updates"),
    CountedKind.DOUBLED_UPDATES: ("doubled update", "doubled updates"),
}


class ViolationCount(msgspec.Struct, frozen=True):
    word: str
    """The reason as it is saved, such as ``2 writes different``."""
    kind: str
    """A `CountedKind`, or one that a later version has saved."""
    count: int

    @property
    def label(self) -> str:
        """The reason as people see it, such as ``2 keys differ``."""
        if self.kind not in _SINGULAR_AND_PLURAL:
            return self.word
        singular, plural = _SINGULAR_AND_PLURAL[self.kind]
        return counted(self.count, singular, plural=plural)
