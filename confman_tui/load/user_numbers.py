"""Decides which users a process runs, also after the number of users has changed."""

import sys
from collections import deque


class UserNumbers:
    """A run of n users has the numbers 0 to n - 1, by which they are spread over the nodes. Each number belongs to one
    process: at the start a block for each, and further ones in turn. No two living users have the same number.

    Example: two workers start 5 users, 0 to 2 and 3 to 4. With 7 users, the second adds 5 and the first 6. With 4,
    the users 4 to 6 end before their next request, unless the number rises again until then.
    """

    def __init__(self, users_at_start: int, first: int = 0, process: int = 0, processes: int = 1) -> None:
        self.limit = sys.maxsize
        """Users with this or a higher number are to end."""
        self._users_at_start = users_at_start
        self._process = process
        self._processes = processes
        self._block = range(first, first + len(range(process, users_at_start, processes)))
        self._next_in_block = first
        self._living: set[int] = set()
        self._missing = deque[int]()

    @property
    def have_all_started(self) -> bool:
        """Whether this process has created the users with which the run starts."""
        return self._next_in_block >= self._block.stop

    def share_of(self, users: int) -> list[int]:
        """Return this process's numbers in a run of this many users."""
        added = (number for number in range(self._users_at_start, users) if number % self._processes == self._process)
        return [*(number for number in self._block if number < users), *added]

    def resize(self, users: int) -> int:
        """Set the whole run's number of users, and return how many this process must create."""
        self.limit = users
        self._missing = deque(number for number in self.share_of(users) if number not in self._living)
        return len(self._missing)

    def allocate(self) -> int:
        if self._missing:
            number = self._missing.popleft()
        else:
            number = self._next_in_block
            self._next_in_block += 1
        self._living.add(number)
        return number

    def release(self, number: int) -> None:
        self._living.discard(number)
