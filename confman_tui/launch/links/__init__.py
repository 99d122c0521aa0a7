"""The links between launched nodes: the relay that carries their traffic, and the faults that it injects."""
