"""A locustfile on etcd, which takes reads as POST requests."""

import json

import pytest

from tests.support.hosted_program import run_hosted
from tests.support.locust_habits import HEAD

pytestmark = pytest.mark.etcd
FILE = """
class Client(HttpUser):
    @task
    def work(self):
        key = {"key": "YXBw"}
        self.client.post("/v3/kv/range", json=key, name="own name")
        self.client.post("/v3/kv/txn", json={"success": [{"request_range": key}]})
        self.client.post("/v3/kv/txn", json={"success": [{"request_put": key}]})
        finish(self)

class Fast(FastHttpUser):
    tasks = Client.tasks
"""


def test_ranges_count_as_reads(tmp_path):
    (tmp_path / "own.py").write_text(HEAD + FILE)
    flags = ["--demo", "--system", "etcd", "--demo-nodes", "1", "--headless", "--json", "-f", "own.py", "--users", "2"]
    done = run_hosted(flags, tmp_path)
    assert done.returncode == 0, done.stderr
    row = json.loads(done.stdout)["scenarios"][0]
    assert (row["reads_ok"], row["writes_ok"]) == (4, 2)
