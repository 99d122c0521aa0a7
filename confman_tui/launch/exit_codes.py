"""The exit codes by which this program's own demo nodes say why they ended."""

EXIT_PORT_TAKEN = 98
"""Linux's number for EADDRINUSE: this node's HTTP port is taken."""
EXIT_DAMAGED = 65
"""EX_DATAERR of sysexits.h: the node's stored data is damaged."""
EXIT_DISK = 74
"""EX_IOERR of sysexits.h: the node's data could not be read or written."""
EXIT_FOLDER_TAKEN = 75
"""EX_TEMPFAIL of sysexits.h: another process uses this node's folder."""
