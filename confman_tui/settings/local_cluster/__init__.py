"""The settings of a cluster that this program starts (``--demo``, ``--launch``): launch files and Raft timing."""
