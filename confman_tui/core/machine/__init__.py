"""What this machine provides: cores, disks, file systems and processes, and its resource limits."""
