"""What was recorded around an election, or around write downtime without one."""
