"""Gets the lines of the nodes' logs, from files and from the user's log command, in the reader's process."""
