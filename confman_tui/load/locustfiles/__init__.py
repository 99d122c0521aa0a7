"""Runs the user's locustfiles (``-f``) in worker processes with gevent's monkey patching. Each run gets new processes,
so it sees the file as it is now and no state of an earlier run. The modules `process` and `run` are used in the main
process; `worker`, `loader` and `meter` in a worker; `protocol` in both."""
