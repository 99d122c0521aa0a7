"""Elections in the TUI: the view of one election, its short texts, and the bars that compare several."""
