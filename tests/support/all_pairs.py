"""Chooses few cases that still have every pair of values of any two options."""

from itertools import combinations, product


def pairs_in(case):
    return set(combinations(case.items(), 2))


def all_pairs(options, chance=None):
    """Return cases, each with one value for every option. Each next case is one that adds the most missing pairs; a
    `random.Random` as ``chance`` chooses among those."""
    candidates = [dict(zip(options, values, strict=True)) for values in product(*options.values())]
    if chance is not None:
        chance.shuffle(candidates)
    with_pairs = [(case, pairs_in(case)) for case in candidates]
    missing = set().union(*(pairs for _, pairs in with_pairs))
    cases = []
    while missing:
        case, pairs = max(with_pairs, key=lambda candidate: len(candidate[1] & missing))
        cases.append(case)
        missing -= pairs
    return cases
