"""Uses of a machine's CPU, to plant in tests."""

from confman_tui.core.machine.cpu_use import CpuUse

CORES_FREE = CpuUse(free=2.4, program=1.2, nodes=0.3, others=0.1)
OTHERS_FILL = CpuUse(free=0.0, program=0.3, nodes=0.3, others=1.4)
NODES_FILL = CpuUse(free=0.0, program=0.4, nodes=1.5, others=0.1)
PROGRAM_FILLS = CpuUse(free=0.0, program=1.5, nodes=0.4, others=0.1)
NODES_HIDDEN = CpuUse(free=0.0, program=0.4, nodes=0.0, others=0.0, nodes_or_others=1.6)
QUOTA_USED_UP = CpuUse(free=0.0, program=0.5, nodes=0.5, others=0.0, under_quota=1.0)
