"""The read-back: checks after a run that every acknowledged write is still on every node.

The history says which values each key may have: an acknowledged write must be there, an indeterminate one may be, and
a refused one must not. `verification.verify` compares that with what each node returns:

1. `slices` divides the keys into batches, to bound the memory, and `node_reader` reads each batch from every node.
2. A key that lacks an acknowledged write on some node, or can't be read, is read again for as long as `patience`
   allows: the node may still be applying its log.
3. `rules` decides what the last responses prove. `read_back` logs those responses, so that the command ``check`` can
   decide again from the saved history.

Values are compared by their *digest*, a 64-bit checksum. A *seeded* key was written before the run. A *phantom* is a
refused write that a node has all the same.

Invariants:

- A majority means more than half of all configured nodes, however few of them could be read.
- A write that is missing on a node that lags proves nothing. A value that is present counts on any node.
- What was not read is unknown: it makes a write neither durable nor lost.

Example: a write was acknowledged by a cluster of A, B and C, and A has it. If B and C have caught up and lack it, it is
*lost*. If only C lacks it, it has *diverged*, or is *not caught up* if C still lags. If C can't be read, it is
*durable* if B has it, and *unproven* if B can't be read either.
"""
