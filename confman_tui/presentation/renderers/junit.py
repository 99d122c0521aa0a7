"""Lays pages out as JUnit XML: a suite for each, whose properties have its verdict, tiles and warnings."""

from collections.abc import Sequence

import junitparser

from confman_tui.presentation.page import ResultPage, TestCase, one_line

_PROGRAM_NAME = "confman-tui"
_XML_DECLARATION = '<?xml version="1.0" encoding="UTF-8"?>\n'


def render_junit(pages: Sequence[ResultPage]) -> str:
    """Render a JUnit XML document, without control characters, which XML 1.0 does not allow."""
    document = junitparser.JUnitXml(_PROGRAM_NAME)
    # CI servers tell cases apart by class and name, and count one of two with the same names
    taken = set[tuple[str, str]]()
    for page in (page for page in pages if page.test_cases):
        suite = junitparser.TestSuite(_xml_safe(page.id or page.title))
        shown = [
            ("verdict", page.head.badge.text),
            *((f"tile {tile.name}", tile.value) for tile in page.head.tiles),
            *((f"warning {number}", one.text) for number, one in enumerate(page.warnings, 1)),
        ]
        for name, value in (*page.properties, *shown):
            suite.add_property(name, _xml_safe(value))
        for command in page.repeat_commands:
            suite.add_property("reproduce", command)
        for note in page.repeat_additions.notes:
            suite.add_property("reproduce needs", note)
        for case in map(_test_case, page.test_cases):
            name, number = case.name, 1
            while (case.classname, case.name) in taken:
                number += 1
                case.name = f"{name} ({number})"
            taken.add((case.classname, case.name))
            suite.add_testcase(case)
        document.add_testsuite(suite)
    document.update_statistics()
    written: bytes | str = document.tostring()
    text = written.decode() if isinstance(written, bytes) else written
    # the library uses lxml if installed, which already writes the declaration
    return (text if text.startswith("<?xml") else _XML_DECLARATION + text).rstrip("\n") + "\n"


def _test_case(shown: TestCase) -> junitparser.TestCase:
    case = junitparser.TestCase(_xml_safe(shown.name), f"{_PROGRAM_NAME}.{_xml_safe(shown.group)}", shown.seconds)
    message = _xml_safe(shown.message)
    if shown.outcome == "skipped":
        case.result = [junitparser.Skipped(message)]
    elif shown.outcome != "passed":
        result = (junitparser.Error if shown.outcome == "error" else junitparser.Failure)(
            message, _xml_safe(shown.type)
        )
        result.text = "\n".join([message, *map(_xml_safe, shown.details)])  # GitLab shows only the text
        case.result = [result]
    elif message:
        case.system_out = message
    return case


def _xml_safe(text: str) -> str:
    return one_line(text, 800)
