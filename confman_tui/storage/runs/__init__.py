"""The run history: one folder per saved run under ``runs/`` in the output folder."""
