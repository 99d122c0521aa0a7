"""The program on three real nodes of etcd, which `confman_tui.demo.processes.etcd` starts."""
