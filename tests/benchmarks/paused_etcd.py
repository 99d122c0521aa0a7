"""Runs the etcd on the PATH, stopped for ``PAUSED_PERCENT`` of each 100 ms. All nodes stop at the same moments, so the
cluster does that much less work."""

import os
import signal
import subprocess
import sys
import time

PERIOD_S = 0.1

if __name__ == "__main__":
    paused_s = PERIOD_S * float(os.environ.get("PAUSED_PERCENT", "0")) / 100
    etcd = subprocess.Popen(["etcd", *sys.argv[1:]])
    while etcd.poll() is None:
        time.sleep(PERIOD_S - time.time() % PERIOD_S)
        if paused_s:
            etcd.send_signal(signal.SIGSTOP)
            time.sleep(paused_s)
            etcd.send_signal(signal.SIGCONT)
    sys.exit(etcd.returncode)
