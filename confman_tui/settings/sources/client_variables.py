"""``--from-env``: translates the environment variables of ``etcdctl``, ``consul`` and ``vault`` into settings."""

import re
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from confman_tui.core.errors import UsageError
from confman_tui.core.limits import TOKEN_FILE
from confman_tui.core.text.encoding import NotUtf8Error
from confman_tui.settings import values
from confman_tui.settings.sources import settings_file
from confman_tui.settings.sources.origins import Origin, Rank
from confman_tui.settings.values.input_text import normalise_input
from confman_tui.systems import SYSTEMS

_SETTING_BY_VARIABLE = {
    "etcd": {
        "ETCDCTL_ENDPOINTS": "nodes",
        "ETCDCTL_CACERT": "ca-file",
        "ETCDCTL_CERT": "cert",
        "ETCDCTL_KEY": "key",
        "ETCDCTL_USER": "user",
        "ETCDCTL_PASSWORD": "password",
        "ETCDCTL_INSECURE_SKIP_TLS_VERIFY": "insecure",
    },
    "consul": {
        "CONSUL_HTTP_ADDR": "nodes",
        "CONSUL_CACERT": "ca-file",
        "CONSUL_CLIENT_CERT": "cert",
        "CONSUL_CLIENT_KEY": "key",
        "CONSUL_TLS_SERVER_NAME": "tls-server-name",
        "CONSUL_HTTP_TOKEN": "api-key",
        "CONSUL_HTTP_TOKEN_FILE": "api-key",
    },
    "vault": {
        "VAULT_ADDR": "nodes",
        "VAULT_CACERT": "ca-file",
        "VAULT_CLIENT_CERT": "cert",
        "VAULT_CLIENT_KEY": "key",
        "VAULT_TLS_SERVER_NAME": "tls-server-name",
        "VAULT_SKIP_VERIFY": "insecure",
        "VAULT_TOKEN": "api-key",
        "VAULT_NAMESPACE": "system-option",
    },
}
"""By system, the setting that each environment variable sets. Of two variables for one setting, the later wins."""
_UNSUPPORTED = {
    "etcd": {
        "ETCDCTL_DISCOVERY_SRV": "list the endpoints in ETCDCTL_ENDPOINTS",
        "ETCDCTL_AUTH_JWT_TOKEN": "log in with ETCDCTL_USER and ETCDCTL_PASSWORD",
    },
    "consul": {
        "CONSUL_CAPATH": "name one file in CONSUL_CACERT, or the folder in SSL_CERT_DIR",
        "CONSUL_HTTP_AUTH": "connect to the servers directly, with a token",
        "CONSUL_NAMESPACE": "use a token of that namespace",
        "CONSUL_PARTITION": "use a token of that partition",
    },
    "vault": {
        "VAULT_CAPATH": "name one file in VAULT_CACERT, or the folder in SSL_CERT_DIR",
        "VAULT_CACERT_BYTES": "name a file in VAULT_CACERT",
        "VAULT_AGENT_ADDR": "name a server in VAULT_ADDR",
        "VAULT_PROXY_ADDR": "connect to the servers directly",
        "VAULT_HTTP_PROXY": "connect to the servers directly",
    },
}
"""Variables that would change where requests go or who is trusted, each with what to do instead."""
_Found = dict[str, tuple[str, str]]
"""(variable, text) by setting."""


def present_variable_names(environ: Mapping[str, str]) -> list[str]:
    return [name for table in _SETTING_BY_VARIABLE.values() for name in table if environ.get(name)]


def read(
    environ: Mapping[str, str], system: str, flags: Mapping[str, Origin] | None = None, options: Origin | None = None
) -> dict[str, Origin]:
    """Return the settings from a system's non-empty environment variables, overridden by ``flags``. The result always
    has endpoints. If ``system`` is ``auto``, use the only system whose variables are set. A variable that turns TLS on
    also applies to endpoints in ``flags``, and one that is a system option joins the ``options`` from other sources.
    Raise UsageError if no variable is set, if those of etcd and Consul both are, or if one can't be used."""
    system, flags = _choose_system(environ, system), flags or {}
    for name, instead in _UNSUPPORTED[system].items():
        if environ.get(name, "") not in ("", "default"):
            raise UsageError(f"--from-env: {name} is not supported; unset it and {instead}")
    found, tls = _TRANSLATIONS[system](environ, _settings_from_variables(environ, system))
    if "host" in flags:
        del found["nodes"]
    origins = {setting: Origin(Rank.FROM_ENV_FLAG, where, text) for setting, (where, text) in found.items()} | dict(
        flags
    )
    if "system-option" in found and options is not None:
        # Of two values for one option, the later wins.
        texts = [found["system-option"][1], options.text or ""]
        ordered = texts if options.rank is Rank.FLAG else texts[::-1]
        origins["system-option"] = replace(origins["system-option"], text=",".join(filter(None, ordered)))
    for name in origins.keys() & {"host", "nodes"}:
        # Certificates make etcdctl use TLS, as they do here; consul goes by its switch alone.
        if tls or (system == "consul" and name not in flags):
            origins[name] = replace(origins[name], text=_with_scheme(origins[name].text or "", system, tls=tls))
    return origins


def _settings_from_variables(environ: Mapping[str, str], system: str) -> _Found:
    scheme = "https://" if system == "vault" else ""
    found = {
        "system": ("--from-env", system),
        "nodes": ("--from-env", f"{scheme}127.0.0.1:{SYSTEMS[system].facts.ports[0]}"),
    }
    for name, setting in _SETTING_BY_VARIABLE[system].items():
        if text := environ.get(name):
            found[setting] = (
                name,
                str(_boolean_variable(environ, name, default=False)) if setting == "insecure" else text,
            )
    return found


def _translate_etcd(environ: Mapping[str, str], found: _Found) -> tuple[_Found, bool]:
    user, colon, password = environ.get("ETCDCTL_USER", "").partition(":")
    if colon:
        # Split even beside ETCDCTL_PASSWORD: the user's name is shown and saved.
        found = {"password": ("ETCDCTL_USER", password), **found, "user": ("ETCDCTL_USER", user)}
    return found, not _boolean_variable(environ, "ETCDCTL_INSECURE_TRANSPORT", default=True)


def _translate_consul(environ: Mapping[str, str], found: _Found) -> tuple[_Found, bool]:
    if not _boolean_variable(environ, "CONSUL_HTTP_SSL_VERIFY", default=True):
        found["insecure"] = ("CONSUL_HTTP_SSL_VERIFY", "true")
    if path := environ.get("CONSUL_HTTP_TOKEN_FILE"):
        found["api-key"] = ("CONSUL_HTTP_TOKEN_FILE", _read_token_file(path))
    return found, _boolean_variable(environ, "CONSUL_HTTP_SSL", default=False)


def _translate_vault(environ: Mapping[str, str], found: _Found) -> tuple[_Found, bool]:
    if namespace := environ.get("VAULT_NAMESPACE"):
        found["system-option"] = ("VAULT_NAMESPACE", f"namespace={namespace}")
    # Otherwise a server in --nodes without a scheme would get the token in clear text.
    return found, found["nodes"][1].strip().lower().startswith("https://")


_TRANSLATIONS = {"etcd": _translate_etcd, "consul": _translate_consul, "vault": _translate_vault}
"""By system, the function that returns (the settings after its client's own rules, whether those turn TLS on)."""


def _with_scheme(addresses: str, system: str, *, tls: bool) -> str:
    """Add URL schemes to comma-separated addresses as the system's own client does. For Consul, a host needs no port,
    and ``tls`` also replaces http:// by https://."""
    if system != "consul":
        return values.add_missing_url_schemes(addresses, tls=tls)
    scheme = "https://" if tls else "http://"
    bare = (re.sub("(?i)^http://", "", normalise_input(part)) for part in normalise_input(addresses).split(","))
    return ",".join(part if "://" in part or not part else scheme + part for part in bare)


def _choose_system(environ: Mapping[str, str], requested: str) -> str:
    if requested in SYSTEMS and requested not in _SETTING_BY_VARIABLE:
        raise UsageError(
            f"--from-env reads the variables of etcdctl, consul or vault, so it does not go with {requested}"
        )
    candidates = [requested] if requested in _SETTING_BY_VARIABLE else list(_SETTING_BY_VARIABLE)
    present = [system for system in candidates if any(map(environ.get, _SETTING_BY_VARIABLE[system]))]
    if not present:
        examples = " or ".join(next(iter(_SETTING_BY_VARIABLE[system])) for system in candidates)
        raise UsageError(f"--from-env: no endpoints or credentials are set; export {examples}")
    # Vault's variables are often set beside the others', which then choose the system.
    if {"etcd", "consul"} <= set(present):
        raise UsageError("--from-env: both ETCDCTL_* and CONSUL_* are set; add --system etcd or --system consul")
    return present[0]


def _boolean_variable(environ: Mapping[str, str], name: str, *, default: bool) -> bool:
    text = environ.get(name, "")
    try:
        return values.boolean({"t": "true", "f": "false"}.get(text.lower(), text)) if text else default
    except ValueError as error:
        raise UsageError(f"{name}: {error}") from None


def _read_token_file(path: str) -> str:
    try:
        return settings_file.read_text(Path(path.strip()), TOKEN_FILE)
    except NotUtf8Error as error:
        raise UsageError(f"CONSUL_HTTP_TOKEN_FILE: the file {error}") from None
    except (OSError, ValueError, UsageError) as error:
        why = error.strerror if isinstance(error, OSError) else "it is not a regular file"
        raise UsageError(f"CONSUL_HTTP_TOKEN_FILE: the file can't be read: {why}") from None
