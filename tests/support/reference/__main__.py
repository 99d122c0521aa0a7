"""Update the generated tables in the manual, and list the fields that still need a description."""

import sys
import tempfile
from pathlib import Path

from tests.support.reference import fields, flags, samples

with tempfile.TemporaryDirectory() as scratch:
    written = fields.collect([*samples.made(Path(scratch, "made")), *samples.of_real_runs(Path(scratch, "real"))])
flags.update_pages()
for page in fields.PAGES:
    page.write_text(fields.updated(page.read_text(encoding="utf-8"), written), encoding="utf-8")
sys.exit("\n".join(fields.undocumented(written)) or 0)
