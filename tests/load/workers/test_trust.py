"""A worker looks at the nodes' certificates before it takes a plan, and says what does not fit."""

import contextlib
import socket
import threading

import pytest

from confman_tui.clients.tls import TlsOptions
from confman_tui.core.errors import EXIT_NO_CLUSTER, UsageError
from confman_tui.load.engine import Engine
from confman_tui.load.workers.locust_worker import first_certificate_error
from confman_tui.load.workers.plan import WorkerError, WorkerPlan
from confman_tui.settings.worker_token import TOKEN_VARIABLE
from tests.support.hubs import on_a_hub
from tests.support.load_runs import plan, replace, wait_until
from tests.support.odd_servers import free_port
from tests.support.program import StartedProgram
from tests.support.tls_cluster import Authority
from tests.support.waiting import DEADLINE_S

TOKEN = "00112233445566778899aabbccddeeff"


@contextlib.contextmanager
def shown(context):
    """A node that does nothing but show a certificate; None: it speaks no TLS. Gives its URL."""
    listener = socket.create_server(("127.0.0.1", 0))

    def serve():
        while True:
            try:
                connection, _address = listener.accept()
            except OSError:
                return
            with contextlib.suppress(OSError), connection:
                if context is None:
                    connection.sendall(b"HTTP/1.1 400 X\r\n\r\n")
                else:
                    with context.wrap_socket(connection, server_side=True) as secured:
                        secured.recv(1)

    threading.Thread(target=serve, daemon=True).start()
    try:
        yield f"https://127.0.0.1:{listener.getsockname()[1]}"
    finally:
        with contextlib.suppress(OSError):
            listener.shutdown(socket.SHUT_RDWR)
        listener.close()


def asked(nodes, options):
    said: list[str] = []
    on_a_hub(lambda: said.append(first_certificate_error(nodes, options)))
    return said[0]


def test_untrusted_nodes_are_named_and_unreachable_ones_are_not(tmp_path):
    authority, other = Authority(tmp_path), Authority(tmp_path, "other")
    trusting = TlsOptions(str(authority.file))
    with (
        shown(authority.server_context()) as good,
        shown(other.server_context()) as foreign,
        shown(authority.server_context(expired=True)) as expired,
        shown(authority.server_context("localhost")) as elsewhere,
        shown(None) as plain,
    ):
        dead = f"https://127.0.0.1:{free_port()}"
        assert asked([good, dead, plain, "http://127.0.0.1:1"], trusting) == ""
        assert asked([good, foreign, expired], trusting) == (
            f"no connection to {foreign}: its certificate is signed by a CA that is not trusted here (--ca-file FILE "
            "names one)"
        )
        assert asked([expired], trusting) == f"no connection to {expired}: its certificate has expired"
        assert asked([elsewhere], trusting).startswith(f"no connection to {elsewhere}: its certificate is for another")
        assert asked([foreign, expired], TlsOptions(insecure=True)) == ""
        with pytest.raises(UsageError, match="is not there"):
            asked([good], TlsOptions(str(tmp_path / "nowhere.pem")))


@pytest.mark.heavy
def test_a_worker_without_the_ca_takes_no_plan_and_both_sides_say_why(tmp_path):
    authority = Authority(tmp_path)
    engine = Engine()
    engine.start()
    home = tmp_path / "home"
    home.mkdir()
    with shown(authority.server_context()) as node:
        addresses: list[str] = []
        waiting = engine.wait_for_workers(
            WorkerPlan(0, 1, token=TOKEN), on_wait=lambda waited: addresses.append(waited.address)
        )
        wait_until(lambda: bool(addresses))
        worker = StartedProgram(["worker", "--master", addresses[-1]], home, **{TOKEN_VARIABLE: TOKEN})
        try:
            waiting.result(DEADLINE_S)
            engine.set_targets(node, (node,))
            future = engine.run(replace(plan(seconds=1.0), workers=1), on_sample=lambda sample: None)
            sentence = f"no connection to {node}: its certificate is signed by a CA that is not trusted here"
            with pytest.raises(WorkerError) as raised:
                future.result(DEADLINE_S)
            assert worker.wait_end() == EXIT_NO_CLUSTER, worker.said()
        finally:
            worker.process.kill()
            assert engine.close(DEADLINE_S)
    assert sentence in str(raised.value)
    assert worker.said().strip().splitlines()[-1].startswith(f"confman-tui: {sentence}")
    assert "Traceback" not in worker.said()
    worker.assert_nothing_left()
