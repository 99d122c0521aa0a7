"""The steps for `run.json` and `experiment.json`."""
