"""Runs the user's locustfiles (``-f``) in worker processes with gevent's monkey patching.

Each run gets new processes, so it sees the file as it is now and no state of an earlier run. `process` and `run` belong
to the program; `worker`, `loader` and `meter` run in a worker; `protocol` is shared.
"""
