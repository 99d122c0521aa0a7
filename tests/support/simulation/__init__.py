"""A session without processes, sockets or real time. Tests with the fixture ``simulation`` run on its loop."""
