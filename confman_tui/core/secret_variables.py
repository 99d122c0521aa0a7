"""The environment variables that hold credentials. No child process gets them."""

SECRET_VARIABLES = (
    *("CONFMAN_BENCH_API_KEY", "CONFMAN_BENCH_PASSWORD", "CONFMAN_BENCH_WORKER_TOKEN", "BENCH_API_KEY"),
    *("ETCDCTL_PASSWORD", "ETCDCTL_USER", "ETCDCTL_AUTH_JWT_TOKEN", "CONSUL_HTTP_TOKEN", "CONSUL_HTTP_AUTH"),
    "VAULT_TOKEN",
)
"""``ETCDCTL_USER`` and ``CONSUL_HTTP_AUTH`` are included because their value may be ``name:password``."""
