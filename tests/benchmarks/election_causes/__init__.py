"""Elections with a known cause, made from outside on real etcd, Consul and Vault."""
