"""Reads a request's JSON body as ASP.NET Core does, with the same error texts."""

import json
import re
from typing import Any, NamedTuple

JSON_CONTENT_TYPE = re.compile(r"\s*(application/json|text/json|application/[^;\s]+\+json)\s*(;|$)", re.IGNORECASE)
"""Such as ``application/json; charset=utf-8`` or ``application/problem+json``."""

_NO_REQUEST_ERROR = {"request": ["The request field is required."]}
_JSON_STRING_PATTERN = r'"(?:[^"\\]|\\.)*"'
_PROPERTY_NAME = re.compile(rf"[{{,]\s*({_JSON_STRING_PATTERN})\s*:")

ErrorsByField = dict[str, list[str]]


class Field(NamedTuple):
    name: str
    required: bool = False


class BodySchema(NamedTuple):
    type_name: str
    """The name of Confman's class, which appears in its error texts."""
    fields: tuple[Field, ...]


ENTRY_SCHEMA = BodySchema("Confman.Api.Controllers.SetConfigRequest", (Field("value", required=True), Field("type")))
NAMESPACE_SCHEMA = BodySchema("Confman.Api.Controllers.SetNamespaceRequest", (Field("description"), Field("owner")))


class InvalidBodyError(Exception):
    """The body is invalid; `errors` becomes part of the response."""

    def __init__(self, errors: ErrorsByField) -> None:
        super().__init__("invalid body")
        self.errors = errors


def parse_fields(body: bytes, schema: BodySchema) -> dict[str, str | None]:
    """Return the body's fields by name, with None for an absent field. Raises InvalidBodyError."""
    try:
        data = json.loads(body) if body.strip() else None
    except (ValueError, RecursionError) as error:
        path, text = _syntax_error_path_and_text(body, error)
        raise InvalidBodyError({path: [text], **_NO_REQUEST_ERROR}) from None
    if data is None:
        raise InvalidBodyError({"": ["A non-empty request body is required."], **_NO_REQUEST_ERROR})
    if not isinstance(data, dict):
        raise InvalidBodyError({"$": [_conversion_error_text(body, schema.type_name, "$")], **_NO_REQUEST_ERROR})
    return _validated_fields(body, {str(name).lower(): value for name, value in data.items()}, schema)


def _validated_fields(body: bytes, parsed_json: dict[str, Any], schema: BodySchema) -> dict[str, str | None]:
    for field in schema.fields:
        value = parsed_json.get(field.name)
        if value is not None and not isinstance(value, str):
            path = f"$.{field.name}"
            raise InvalidBodyError({path: [_conversion_error_text(body, "System.String", path)], **_NO_REQUEST_ERROR})
    for field in schema.fields:
        if field.required and field.name not in parsed_json:
            text = f"JSON deserialization for type '{schema.type_name}' was missing required properties including: "
            raise InvalidBodyError({"$": [f"{text}'{field.name}'."], **_NO_REQUEST_ERROR})
    for field in schema.fields:
        if field.required and parsed_json[field.name] is None:
            name = field.name.capitalize()
            raise InvalidBodyError({name: [f"The {name} field is required."]})
    return {field.name: parsed_json.get(field.name) for field in schema.fields}


def _position_text(body: bytes, offset: int) -> str:
    line = body.count(b"\n", 0, offset)
    start = body.rfind(b"\n", 0, offset) + 1
    return f"LineNumber: {line} | BytePositionInLine: {offset - start}."


def _conversion_error_text(body: bytes, type_name: str, path: str) -> str:
    """Return ASP.NET's error for a value of the wrong type, positioned after a scalar or after an opening bracket."""
    offset = len(body) - len(body.lstrip())
    if path != "$":
        name = path.removeprefix("$.").encode()
        found = re.search(rb'"' + name + rb'"\s*:\s*', body, re.IGNORECASE)
        offset = found.end() if found else offset
    token = re.compile(rb"[\[{]|[^\s,\]}]+").match(body, offset)
    end = token.end() if token else len(body)
    return f"The JSON value could not be converted to {type_name}. Path: {path} | {_position_text(body, end)}"


def _syntax_error_path_and_text(body: bytes, error: Exception) -> tuple[str, str]:
    text = body.decode("utf-8", "replace")
    at = error.pos if isinstance(error, json.JSONDecodeError) else 0
    names = _PROPERTY_NAME.findall(text[:at])
    path = f"$.{json.loads(names[-1])}" if names and text[at - 1 : at] not in ("}", "]") else "$"
    offset = len(text[:at].encode())
    if at >= len(text.rstrip()):
        what = (
            "Expected depth to be zero at the end of the JSON payload. "
            "There is an open JSON object or array that should be closed."
        )
        offset = len(body)
    else:
        what = f"'{text[at]}' is an invalid start of a value."
    return path, f"{what} Path: {path} | {_position_text(body, offset)}"
