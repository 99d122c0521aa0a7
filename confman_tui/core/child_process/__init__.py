"""Child processes that run our modules: `start` (parent side), `inside` (child side), `pipes` (messages)."""
