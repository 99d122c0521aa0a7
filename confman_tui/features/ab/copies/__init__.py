"""The dashboard's copies of the builds that it has measured on local Confman nodes.

An experiment needs the old build too, which the user's rebuild has overwritten by then. So `measured` notices which
build a dashboard measures, and `store` has it copied between the runs: its `code`, and those of its settings that are
`portable` to another cluster. `sides` makes an experiment of two copies.
"""
