"""The only place that knows how earlier releases saved their runs. It upgrades them in memory when they are read."""
