"""``confman-tui ab``: measures two builds or settings in pairs, each sample on a new cluster."""
