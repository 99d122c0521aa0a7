"""Results of runs: their data model, statistics, tables, graphs, files and reports."""
