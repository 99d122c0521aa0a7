"""Ten readers on the JSON gateway of one etcd member: this program against a bare gevent loop, k6 and wrk, in turn.

python -m tests.benchmarks.peers [--seconds 5] [--quick]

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

from tests.benchmarks import paired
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


BOUND = 0.95
"""Our requests/s relative to the bare gevent loop's."""


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    paired.add_options(parser)
    parser.add_argument("--seconds", type=int, default=5)
    parser.add_argument("--quick", action="store_true", help="one round of one second, too noisy to quote")
    given = parser.parse_args()
    if given.quick:
        given.pairs = 1
        given.seconds = 1
    peers = [gevent_loop, *(peer for peer in (k6, wrk) if shutil.which(peer.__name__))]
    rates = {side: [] for side in (ours, *peers)}
    ratios = {peer: paired.Ratio(f"requests/s against {peer.__name__}") for peer in peers}
    ratios[gevent_loop].at_least = BOUND
    with etcd_members() as cluster:
        url = cluster.leader().url
        for key in KEYS:
            value = base64.b64encode(bytes(1024)).decode()
            httpx.post(f"{url}/v3/kv/put", json={"key": key, "value": value}).raise_for_status()
        for number in paired.until_decided(ratios.values(), given):
            for side in paired.in_turn(rates, number):
                with tempfile.TemporaryDirectory() as folder:
                    rates[side].append(side(url, given.seconds, Path(folder)))
            for peer, ratio in ratios.items():
                ratio.add(rates[ours][-1] / rates[peer][-1])
    for side, found in rates.items():
        print(f"{side.__name__}: {statistics.median(found):,.0f}/s")
    paired.show(ratios.values())
    return paired.exit_code(ratios.values())


if __name__ == "__main__":
    sys.exit(main())
