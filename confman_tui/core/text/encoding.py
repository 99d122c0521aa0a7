"""Decodes text files in the encodings in which editors, spreadsheets and Windows save them."""

from __future__ import annotations

import codecs

_BYTE_ORDER_MARKS = (
    (codecs.BOM_UTF8, "utf-8"),
    (codecs.BOM_UTF32_LE, "utf-32-le"),  # begins with the mark of UTF-16
    (codecs.BOM_UTF32_BE, "utf-32-be"),
    (codecs.BOM_UTF16_LE, "utf-16-le"),
    (codecs.BOM_UTF16_BE, "utf-16-be"),
)


def decode_text(data: bytes) -> str:
    """Decode UTF-8, or UTF-16 or UTF-32 with a byte order mark, and normalise line endings to LF. Raises ValueError for
    other encodings, with a message to put after the file's name, such as "is not UTF-8 text (line 3)"."""
    mark, encoding = next(((mark, name) for mark, name in _BYTE_ORDER_MARKS if data.startswith(mark)), (b"", "utf-8"))
    data = data[len(mark) :]
    try:
        text = data.decode(encoding)
    except UnicodeDecodeError as error:
        line = len(data[: error.start].decode(encoding, "replace").splitlines()) or 1
        raise ValueError(f"is not UTF-8 text (line {line}): save it with the encoding UTF-8") from None
    if "\0" in text:
        raise ValueError("holds zero bytes, as UTF-16 without a byte order mark does: save it with the encoding UTF-8")
    return text.replace("\r\n", "\n").replace("\r", "\n")
