"""The dialogs that the dashboard's table opens for the runs and rounds of this session."""
