"""What a session runs: scenarios, series, drills and fault schedules."""
