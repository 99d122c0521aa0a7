"""Replaces the endpoints in the settings with those that the user types when no cluster was found."""

import re
from dataclasses import replace
from typing import Any

from confman_tui.clients.addresses import parse_node, parse_nodes
from confman_tui.core.errors import UsageError
from confman_tui.session.cluster_access.identify import nodes_of
from confman_tui.settings import Settings, values
from confman_tui.settings.consistency import with_url_schemes
from confman_tui.settings.faults.injection import COMMAND_FLAGS
from confman_tui.settings.options import BY_NAME
from confman_tui.settings.setting_secrets import shown_setting

_PERMISSIONS = tuple(dict.fromkeys(("allow-faults", *COMMAND_FLAGS, "restart-cmd", "log-cmd", "faults", "yes")))
"""What the user has allowed for one cluster. ``docker kill etcd{number}`` would still hit that cluster's nodes, while
the quorum guard looks at the new one."""
_OF_OLD_ENDPOINTS = ("host", "context", "seed", *_PERMISSIONS)
_CREDENTIALS = {"api-key": "API key or token", "user": "user and password", "cert": "client certificate"}
_USER_AND_PASSWORD = re.compile(r"(^|://)(?:(?!://).)*@")
"""Matches ``://user:pass,word@`` in ``http://user:pass,word@a:1``. A password may contain a comma."""
_QUERY = re.compile(r"[?#][^,]*")
"""Matches ``?token=x`` in ``http://a:1?token=x,b:2``: a query or fragment, up to the next endpoint."""


def endpoints_of(settings: Settings) -> tuple[str, ...]:
    """Return the endpoints that a session looks at; none if the settings don't give valid ones."""
    try:
        return nodes_of(settings)
    except UsageError:
        return ()


def with_endpoints(settings: Settings, text: str) -> Settings:
    """Return the settings with ``text`` as ``--nodes``, and without what was meant for the old endpoints only. Raises
    ValueError with a sentence that has no secret."""
    try:
        nodes = _parse(settings, text)
    except (UsageError, ValueError) as error:
        raise ValueError(shown_setting("nodes", str(error))) from None
    if nodes == endpoints_of(settings):
        return settings
    defaults: dict[str, Any] = {}
    for name in _OF_OLD_ENDPOINTS:
        defaults |= _default_fields(name)
    overridden = settings.overridden.difference(_OF_OLD_ENDPOINTS)
    typed = {name: value for name, value in settings.typed_flags.items() if name not in _OF_OLD_ENDPOINTS}
    return replace(
        settings, **defaults, nodes=",".join(nodes), host_given=False, overridden=overridden, typed_flags=typed
    )


def _parse(settings: Settings, text: str) -> tuple[str, ...]:
    if "@" in text:
        parse_node(text)  # refuses it before a comma can split the password, and without quoting it
    addresses = values.urls(_QUERY.sub("?", text)) if text.strip() else ""
    if any(node.startswith("https://") for node in endpoints_of(settings)):
        # leaving the scheme out must not send the credentials in clear text
        addresses = values.add_missing_url_schemes(addresses, tls=True)
    return parse_nodes(with_url_schemes(replace(settings, nodes=addresses)).nodes or "")


def without_secrets(text: str) -> str:
    """Return typed endpoints without users, passwords and queries."""
    return _QUERY.sub("", _USER_AND_PASSWORD.sub(r"\1", text))


def permission_flags(settings: Settings) -> list[str]:
    """Return the given flags that `with_endpoints` turns off."""
    return [BY_NAME[name].flag for name in _PERMISSIONS if _is_given(settings, name)]


def credential_names(settings: Settings) -> list[str]:
    """Return the kinds of credentials that other endpoints would receive too."""
    return [label for name, label in _CREDENTIALS.items() if _is_given(settings, name)]


def _default_fields(name: str) -> dict[str, Any]:
    setting = BY_NAME[name]
    return setting.field_values(setting.default)


def _is_given(settings: Settings, name: str) -> bool:
    return any(getattr(settings, field) != default for field, default in _default_fields(name).items())
