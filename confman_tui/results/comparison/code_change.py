"""Says whether the two sides of a comparison ran other code or settings: ``build 3f9a21 → c07d4e · commit 1a2b3c4``."""

from collections.abc import Iterable, Sequence

from confman_tui.core.text.cell_width import one_line
from confman_tui.results.comparison.model import RunComparison
from confman_tui.results.comparison.node_settings import settings_change_text
from confman_tui.results.manifest import Build, Manifest

IN_CODE_TEXT = ("build", "runtimeconfig.json", "commit")
"""The properties of a run whose differences `code_text` gives."""
SAME_BUILD = "same build"
_MAX_NAMED = 3
_OUTDATED = "(rebuilt, but not restarted)"


def code_text(comparisons: Sequence[RunComparison]) -> str:
    """Return the line for all compared runs; empty if nothing is known of the builds, and the commits are alike."""
    old = [run for comparison in comparisons for run in comparison.old.manifests]
    new = [run for comparison in comparisons for run in comparison.new.manifests]
    return code_change_text(old, new)


def code_change_text(old: Sequence[Manifest], new: Sequence[Manifest]) -> str:
    build = _build_change_text(old, new)
    commit = _commit_change_text(old, new, even_if_alike=bool(build))
    return " · ".join(filter(None, (build, settings_change_text(old, new), commit)))


def is_same_build(old: Sequence[Manifest], new: Sequence[Manifest]) -> bool | None:
    """Return whether all runs had the same build; None without evidence for either answer.

    The same processes ran the same code, whatever has become of their files. So did files with equal hashes. Both holds
    only if all of the code was found, while different hashes always show different code. So does another
    ``runtimeconfig.json``, which has a hash of its own."""
    builds = [run.build for run in (*old, *new) if run.build is not None]
    hashes = {build.hashes for build in builds}
    if len(hashes - {()}) > 1 or _have_other_runtimes((*old, *new)):
        return False
    if not (old and new) or len(builds) < len(old) + len(new) or not all(build.complete for build in builds):
        return None
    return True if () not in hashes or _have_same_processes(builds) else None


def build_name(run: Manifest) -> str | None:
    """Return the short hash of the run's build or, if its nodes ran several, such as ``3f9a21+c07d4e``."""
    if run.build is None:
        return None
    return "+".join(one_line(content_hash[:6]) for content_hash in run.build.hashes) or None


def build_text(run: Manifest) -> str | None:
    """Return the `build_name`, or why there is none if the user can help that."""
    return f"unknown {_OUTDATED}" if run.build is not None and run.build.outdated else build_name(run)


def runtime_name(run: Manifest) -> str | None:
    return None if run.build is None else one_line(run.build.runtime_hash[:6]) or None


def commit_name(run: Manifest) -> str | None:
    if not run.git_commit:
        return None
    return one_line(run.git_commit[:7]) + (", edited" if run.git_edited else "")


def _have_other_runtimes(runs: Iterable[Manifest]) -> bool:
    return len({runtime_name(run) for run in runs} - {None}) > 1


def _have_same_processes(builds: Iterable[Build | None]) -> bool:
    processes = {() if build is None else build.processes for build in builds}
    return len(processes) == 1 and () not in processes


def _build_change_text(old: Sequence[Manifest], new: Sequence[Manifest]) -> str:
    runs = (*old, *new)
    is_same = is_same_build(old, new)
    is_outdated = any(run.build is not None and run.build.outdated for run in runs)
    if is_same:
        if any(run.build is not None and len(run.build.hashes) > 1 for run in runs):
            return f"same builds, which differ between the nodes: {_joined(filter(None, map(build_name, runs)))}"
        if is_outdated:
            return f"same build {_OUTDATED}"
        return "same build (not restarted)" if _have_same_processes(run.build for run in runs) else SAME_BUILD
    if is_same is None and not is_outdated:
        return ""
    before, after = (_joined(build_text(run) or "unknown" for run in side) for side in (old, new))
    text = f"build {before}" if before == after else f"build {before} → {after}"
    return f"{text} with another runtimeconfig.json" if _have_other_runtimes(runs) else text


def _commit_change_text(old: Sequence[Manifest], new: Sequence[Manifest], *, even_if_alike: bool) -> str:
    """Name one commit once, with the new side's mark. But say so if the edits have gone."""
    before, after = (_joined(filter(None, map(commit_name, side))) for side in (old, new))
    if not (before and after) or before == after:
        return f"commit {after}" if after and even_if_alike else ""
    is_only_edited = len({run.git_commit for run in (*old, *new)}) == 1 and after.startswith(f"{before},")
    return f"commit {after}" if is_only_edited else f"commit {before} → {after}"


def _joined(names: Iterable[str]) -> str:
    distinct = list(dict.fromkeys(names))
    if len(distinct) > _MAX_NAMED:
        return f"{distinct[0]} and {len(distinct) - 1} others"
    return " and ".join(distinct)
