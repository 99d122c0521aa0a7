"""Ten readers on the JSON gateway of one etcd member: this program against a bare gevent loop, k6 and wrk, in turn.

python -m tests.benchmarks.peers [--repeat 5] [--seconds 5] [--quick]

Each side keeps ten connections to the leader of three members, and reads 1 KB values linearizably, chosen at random
from 100 keys. The bare loop only writes prebuilt requests and reads responses, which is the limit for any client under
Locust, and is our target. k6 is on conda-forge and wrk in Debian; one that is not on the PATH is left out.
"""

import argparse
import base64
import json
import random
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import gevent.socket
import httpx

from tests.support.etcd_members import etcd_members
from tests.support.program import run

USERS = 10
KEYS = [base64.b64encode(f"peers/bench-small-000/key-{number:012x}".encode()).decode() for number in range(100)]
BODIES = [json.dumps({"key": key}) for key in KEYS]
K6_SCRIPT = """
import http from "k6/http";
const bodies = %s;
const params = {headers: {"Grpc-Metadata-hasleader": "true"}};
export default function () {
  http.post(__ENV.URL, bodies[Math.floor(Math.random() * bodies.length)], params);
}
"""
WRK_SCRIPT = """
local bodies, requests = {%s}, {}
function init()
  for i, body in ipairs(bodies) do
    requests[i] = wrk.format("POST", nil, {["Grpc-Metadata-hasleader"] = "true"}, body)
  end
end
function request() return requests[math.random(#requests)] end
"""


def ours(url, seconds, folder):
    line = f"--headless --json --scenario read-10u --protocol http --duration {seconds} --warmup 1 --nodes {url}"
    done = run(line.split(), folder, timeout_s=seconds + 120)
    assert done.returncode == 0, done.stderr
    (row,) = json.loads(done.stdout)["scenarios"]
    assert row["failures"] == 0
    return row["rps"]


def k6(url, seconds, folder):
    (folder / "read.js").write_text(K6_SCRIPT % json.dumps(BODIES))
    line = f"k6 run -q --no-usage-report --address= -u {USERS} -d {seconds}s --summary-export out.json"
    command = [*line.split(), "-e", f"URL={url}/v3/kv/range", "read.js"]
    subprocess.run(command, cwd=folder, check=True, stdout=subprocess.DEVNULL, timeout=seconds + 60)
    metrics = json.loads((folder / "out.json").read_text())["metrics"]
    assert metrics["http_req_failed"]["value"] == 0
    return metrics["http_reqs"]["rate"]


def wrk(url, seconds, folder):
    (folder / "read.lua").write_text(WRK_SCRIPT % ", ".join(map(json.dumps, BODIES)))
    command = f"wrk -t 1 -c {USERS} -d {seconds}s -s read.lua {url}/v3/kv/range".split()
    text = subprocess.run(command, cwd=folder, check=True, capture_output=True, text=True, timeout=seconds + 60).stdout
    assert not re.search("Non-2xx|Socket errors", text), text
    return float(re.search(r"Requests/sec: +([\d.]+)", text)[1])


def gevent_loop(url, seconds, folder):
    host, port = url.removeprefix("http://").split(":")
    head = f"POST /v3/kv/range HTTP/1.1\r\nHost: {host}:{port}\r\nGrpc-Metadata-hasleader: true\r\nContent-Length: "
    requests = [f"{head}{len(body)}\r\n\r\n{body}".encode() for body in BODIES]
    begins = time.monotonic() + 1  # after a warm-up like ours

    def read_until_the_end():
        count = 0
        with gevent.socket.create_connection((host, int(port)), timeout=10) as connection:
            while (sent_at := time.monotonic()) < begins + seconds:
                connection.sendall(random.choice(requests))
                response = connection.recv(65536)
                while not response.endswith((b'"count":"1"}', b"\r\n0\r\n\r\n")):
                    more = connection.recv(65536)
                    assert more, response
                    response += more
                assert response.startswith(b"HTTP/1.1 200"), response
                count += sent_at >= begins
        return count

    return sum(user.get() for user in [gevent.spawn(read_until_the_end) for _ in range(USERS)]) / seconds


TARGET = 0.95
"""Our requests/s relative to the bare gevent loop's."""


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--repeat", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=5)
    parser.add_argument("--quick", action="store_true", help="one round of one second, too noisy to quote")
    given = parser.parse_args()
    if given.quick:
        given.repeat = 1
        given.seconds = 1
    peers = [gevent_loop, *(peer for peer in (k6, wrk) if shutil.which(peer.__name__))]
    rates = {side: [] for side in (ours, *peers)}
    with etcd_members() as cluster:
        url = cluster.leader().url
        for key in KEYS:
            value = base64.b64encode(bytes(1024)).decode()
            httpx.post(f"{url}/v3/kv/put", json={"key": key, "value": value}).raise_for_status()
        for number in range(given.repeat):
            for side in list(rates)[:: -1 if number % 2 else 1]:
                with tempfile.TemporaryDirectory() as folder:
                    rates[side].append(side(url, given.seconds, Path(folder)))
    print(f"confman-tui: {statistics.median(rates[ours]):,.0f}/s")
    medians = {}
    for peer in peers:
        ratios = [own / theirs for own, theirs in zip(rates[ours], rates[peer], strict=True)]
        ratio, rate = statistics.median(ratios), statistics.median(rates[peer])
        spread = f"{min(ratios):.2f} to {max(ratios):.2f}"
        print(f"{peer.__name__}: {rate:,.0f}/s; ours is {ratio:.2f} times that ({spread})")
        medians[peer] = ratio
    print(f"target: {TARGET} of gevent_loop")
    return 0 if medians[gevent_loop] >= TARGET else 1


if __name__ == "__main__":
    sys.exit(main())
