"""Child processes that run a module of this package: `start` (parent side), `inside` (child side), `pipes`
(messages)."""
