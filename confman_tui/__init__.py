"""confman-tui: benchmark a Raft cluster from the terminal and watch its elections under load."""

import sys

from confman_tui.core.moved import MovedModules

sys.meta_path.insert(0, MovedModules())

__version__ = "0.12.0"
