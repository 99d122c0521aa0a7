"""What a fault does to single Raft messages: the table of faults describes it, and the demo cluster applies it."""

import msgspec


class Impair(msgspec.Struct, frozen=True, tag=True):
    """Impair the Raft links: `mute` drops all outgoing messages, `delay_s` delays them, `deaf` drops all incoming
    messages, and `loss` is the fraction of them to drop (0 to 1). False or 0 leaves an earlier impairment in place."""

    mute: bool = False
    deaf: bool = False
    delay_s: float = 0.0
    loss: float = 0.0

    @property
    def drops_messages(self) -> bool:
        """Whether single messages are dropped, which a relay of byte streams can't do."""
        return self.mute or self.deaf or self.loss > 0
