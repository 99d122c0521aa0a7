"""What was measured and decided: results, their metrics, verdicts, thresholds, statistics and comparison."""
