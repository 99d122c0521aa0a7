"""The header lines of a run's requests, with the API key or the present token of its user."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from gevent.lock import BoundedSemaphore

from confman_tui.load.http_client import Answer
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import Access, Request


class Credentials:
    """Shared by the users of a run."""

    def __init__(self, access: Access, secret: str) -> None:
        """``secret``: the API key, which is left aside for systems that have none."""
        self.system = SYSTEMS[access.system]
        self.account = access.account
        self.secret = secret if self.system.facts.takes_key else self.account.token if self.account else ""
        """The API key or the token."""
        self._lines: dict[int, tuple[Mapping[str, str], bytes]] = {}
        """With the headers, so that their ids stay theirs."""
        self._turn = BoundedSemaphore()

    def lines(self, headers: Mapping[str, str]) -> bytes:
        """The lines of a request with these headers of its own, each with the line break before it. They are made once
        for each such object, and again with a new token."""
        made = self._lines.get(id(headers))
        if made is None:
            whole = {**self.system.headers(self.secret), **headers}
            text = "".join(f"\r\n{name}: {value}" for name, value in whole.items())
            if text.count("\n") != len(whole) or text.count("\r") != len(whole):
                raise ValueError("a header with a line break")
            made = self._lines[id(headers)] = headers, text.encode("latin-1")
        return made[1]

    def renew(self, former: str, ask: Callable[[Request], Answer]) -> Answer | None:
        """Log in again, unless another user did since the ``former`` secret was sent. The answer if that fails."""
        with self._turn:
            request = self.system.login(self.account) if self.account is not None and former is self.secret else None
            if request is None:
                return None
            answer = ask(request)
            try:
                self.secret = self.system.token(answer.content) if answer.status_code == 200 else self.secret
            except ValueError:
                return answer
            self._lines.clear()
            return answer if answer.status_code != 200 else None
