"""What lives on a gevent hub, in a test whose thread has none."""

import threading
from collections.abc import Callable
from concurrent.futures import Future

import gevent

from tests.support.waiting import DEADLINE_S


def on_a_hub(work: Callable[[], None]) -> None:
    """On a thread with a hub of its own, as the engine's."""
    done: Future[None] = Future()

    def live() -> None:
        try:
            work()
            done.set_result(None)
        except BaseException as error:
            done.set_exception(error)
        finally:
            gevent.get_hub().destroy(destroy_loop=True)

    threading.Thread(target=live, daemon=True).start()
    done.result(DEADLINE_S)
