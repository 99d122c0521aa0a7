"""The parts of the dashboard's table: its selection, its columns, and the lines of a long command's steps."""
