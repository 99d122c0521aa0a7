"""Finds the settings that are meant for one start only. Repeating them can split a cluster or lose its data.

This program can start a killed node again with the command line and environment that it had. It does not if they
contain such a setting, as after a recovery with ``etcd --force-new-cluster``.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

_ONE_TIME_FLAGS = frozenset(
    {
        "force-new-cluster",  # etcd: drops all other members
        "bootstrap",  # Consul, and other stores on its Raft library: elects itself
        "dev",  # Consul and Vault: has its data in memory
        "recovery",  # Vault: shrinks the cluster to this node
        *("cluster-reset", "force-bootstrap", "reset", "restore", "wipe"),  # a plug-in's store
    }
)
_VARIABLE = re.compile(r"(?:ETCD|CONSUL|VAULT)_(\w+)|(?:\w+_)?(FORCE_NEW_CLUSTER|CLUSTER_RESET)")
"""Matches the name of a variable that stands for a flag, such as ``ETCD_FORCE_NEW_CLUSTER`` or ``ETCD_CONFIG_FILE``,
but not ``RUSTC_BOOTSTRAP``."""
_FLAG = re.compile(r"--?([\w-]+)(?:=(.*))?", re.DOTALL)
"""Matches ``-bootstrap`` or ``--force-new-cluster=true``."""
_SWITCHED_OFF = frozenset({"false", "f", "0"})
_CONFIG_FLAGS = frozenset({"config", "config-file", "config-dir"})
_CONFIG_SUFFIXES = (".hcl", ".json")
_IN_CONFIG = re.compile(
    r"""(?im)^(?![ \t]*(?:#|//)).*?(?<![\w-])(force-new-cluster|bootstrap)["']?\s*[:=]\s*["']?(?:true|yes|on)\b"""
)
"""Matches ``force-new-cluster: true`` or ``{"server": true, "bootstrap": true}``, unless the line is a comment."""
_MAX_CONFIG_BYTES = 1 << 20


def one_time_setting(arguments: Sequence[str], environment: Mapping[str, str], folder: Path) -> str:
    """Return the first one-time flag, variable or line of a configuration file, without its value; empty if none.

    A setting can be in three places:

    - In a flag or its variable: ``--force-new-cluster``, or ``ETCD_FORCE_NEW_CLUSTER=1``. With ``=false`` it is
      harmless.
    - In Consul's inline configuration: ``-hcl bootstrap=true``.
    - In a file or folder that a flag or variable names: ``--config-file forced.yml``. A relative path starts at
      ``folder``, the process's working folder. A file that can't be read is skipped.
    """
    for shown, name, value, following in (*_flags(arguments), *_variables(environment)):
        if name in _ONE_TIME_FLAGS and value.lower() not in _SWITCHED_OFF:
            return shown
        if name == "hcl" and (found := _IN_CONFIG.search(value or following)):
            return f"{found[1]} in {shown}"
        for file in _config_files(folder / (value or following)) if name in _CONFIG_FLAGS else ():
            with suppress(OSError), file.open(errors="replace") as opened:
                if found := _IN_CONFIG.search(opened.read(_MAX_CONFIG_BYTES)):
                    return f"{found[1]} in {file.name}"
    return ""


def _flags(arguments: Sequence[str]) -> Iterator[tuple[str, str, str, str]]:
    """Yield (the flag as written, its name, its value after ``=``, the next word)."""
    for word, following in zip(arguments, (*arguments[1:], ""), strict=True):
        if flag := _FLAG.fullmatch(word):
            yield word.partition("=")[0], flag[1].replace("_", "-"), flag[2] or "", following


def _variables(environment: Mapping[str, str]) -> Iterator[tuple[str, str, str, str]]:
    """Yield the variables that stand for flags, in the form of `_flags`."""
    for name, value in environment.items():
        if value and (found := _VARIABLE.fullmatch(name)):
            yield name, (found[1] or found[2]).lower().replace("_", "-"), value, ""


def _config_files(path: Path) -> list[Path]:
    """Return the regular file at ``path``, or the configuration files in that folder."""
    with suppress(OSError):
        found = sorted(each for each in path.iterdir() if each.suffix in _CONFIG_SUFFIXES) if path.is_dir() else [path]
        return [file for file in found if file.is_file()]
    return []
