"""Every pilot here waits until its app is at rest, and apps share what they parse."""

import tests.support.settling
import tests.support.style_sheets  # noqa: F401 - for what it puts in the place of Textual's own keeping
