"""The generated parts of the manual, which ``python -m tests.support.reference`` updates.

Flags come from the table of settings. The names and types of JSON fields and CSV columns come from what the program
writes; their descriptions are edited in the pages themselves, and survive an update.
"""
