"""confman-tui: benchmark a Raft cluster from the terminal and watch its elections under load."""

__version__ = "0.13.0"
