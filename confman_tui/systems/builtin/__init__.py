"""The systems that come with the program: Confman, etcd, Consul and Vault."""
