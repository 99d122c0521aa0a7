"""Decides whether a store makes progress (``--as-trial``). No I/O.

The model is a `Doubt`: something that the store has yet to show, with a clock. There are three kinds:

- `writes`: a majority has yet to acknowledge its next write. There is one doubt for each majority of the voters that
  is up, undelayed and fully connected.
- `nodes`: a node without a fault has yet to respond, and to reach the position that the leader had at its start.
  Its next doubt begins at once, so each node is checked again and again.
- `operations`: a kind of operation that has worked has yet to work again, after a fault or a second of failures.

`tracker` gets a `Situation` several times a second, and advances the clocks. It keeps these invariants:

1. A clock runs only while the store could end the doubt, and while this program runs. Those of nodes and operations
   need a serving leader, so one outage is blamed on the majority alone.
2. A doubt becomes a violation only after the whole time to recover, and only with evidence: failed requests, or a
   recent poll. Without evidence it is undecided, which is not a pass.
3. A `Hold` ends, because it waits only for doubts that were open at its start, and only while a clock runs.

Example, with 60 s to recover. All nodes are restarted at 0 s, and writes resume at 3 s, but node-3 applies nothing.
Its clock starts at 3 s. At 40 s the schedule's ``recovery or 40s`` runs out, and a hold keeps the next restart back.
At 43 s the load is paused. If node-3 catches up by 63 s, the load and the schedule go on. Otherwise it is a violation.
"""
