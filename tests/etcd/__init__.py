"""The program on three real nodes of etcd, which `confman_tui.launch.etcd` starts."""
