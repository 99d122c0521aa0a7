"""Decodes the text files that users give us: UTF-8, with or without a byte order mark."""


class NotUtf8Error(ValueError):
    """A file has another encoding. The message goes after the file's name."""

    def __init__(self, line: int) -> None:
        super().__init__(f"is not UTF-8 text (line {line}): save it with the encoding UTF-8")


def decode_text(data: bytes, first_line: int = 1) -> str:
    """Decode a file, or its part from ``first_line`` on, and turn all line endings into LF. Raises NotUtf8Error."""
    try:
        text = data.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        raise NotUtf8Error(first_line + error.object.count(b"\n", 0, error.start)) from None
    if "\0" in text:  # UTF-16 without a byte order mark can be valid UTF-8
        raise NotUtf8Error(first_line + text.count("\n", 0, text.index("\0")))
    return text.replace("\r\n", "\n").replace("\r", "\n")
