"""Reads everything that the program saved, to search it."""

import gzip


def saved_texts(folder):
    files = [path for path in folder.rglob("*") if path.is_file()]
    contents = {
        path: gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes() for path in files
    }
    return {path: content.decode(errors="replace") for path, content in contents.items()}
