"""The parts of the fault scheduler: the nodes that a step hits, the faults in effect, and the events."""
