"""The trials of a capacity search, and the sustainable rate derived from them.

A rate may be tried several times, and the majority of its trials decides whether it passed. The sustainable rate is the
highest passing rate below the lowest failing one.

Example: 400 and 600 pass, 800 fails, and 700 fails twice but passes once. The lowest failing rate is 700, so the
cluster sustains 600. That is *confirmed* once a second trial has passed at 600.

A trial can also fail because other programs took this machine's CPU. If such a failure sets the limit, or contradicts a
much higher rate that passed, the trial is *noisy* and the whole result is *unreliable*.
"""

from dataclasses import dataclass
from enum import StrEnum
from math import ceil, inf, log, log2

from confman_tui.core.errors import Bottleneck

RESOLUTION = 1.05
"""The search ends when the lowest failing rate is at most this many times the highest passing rate."""
MAX_TRIALS = 40
MAX_TRIALS_WITH_ELECTION = 3
"""The search ends after `MAX_TRIALS` in total, or after this many trials that an election disturbed."""
MAX_FAILURES_ON_BUSY_MACHINE = 2
"""An unreliable search ends after this many trials that failed while other programs filled the machine."""
_FAR_BELOW = 0.8
"""A failure at this share of a sustained rate contradicts it; nearer ones are usual at the cluster's limit."""
MAX_SHARE_OF_ELECTION_RATE = 0.8
"""Once a rate has caused an election, only rates up to this share of it are tried or counted."""


class TrialOutcome(StrEnum):
    """How one run at a fixed rate ended. ``ELECTION`` means that the load caused a leader election."""

    SUSTAINED = "sustained"
    OVERLOADED = "overloaded"
    """A threshold failed, requests failed, or a backlog of requests built up."""
    GENERATOR = "generator"
    """It failed while the load generator or its machine was saturated, so the cluster may not be the limit."""
    ELECTION = "election"
    VOID = "void"
    """The trial was stopped or a fault was injected, so it says nothing about the rate."""


@dataclass(frozen=True, slots=True)
class Trial:
    """One run of a capacity search, at a fixed ``rate`` in requests per second; ``reason`` says why it failed."""

    rate: int
    outcome: TrialOutcome
    reason: str = ""
    bottleneck: Bottleneck = Bottleneck.NOT_RECORDED
    """What was saturated, if the outcome is ``GENERATOR``. ``NOT_RECORDED`` is the empty string, and so false."""
    on_busy_machine: bool = False
    """Whether other programs took CPU that the load generator or local nodes needed."""

    @property
    def failed_on_busy_machine(self) -> bool:
        return self.on_busy_machine and self.outcome not in (TrialOutcome.SUSTAINED, TrialOutcome.VOID)

    @property
    def local_limits(self) -> list[Bottleneck]:
        """What may have made the trial fail instead of the cluster."""
        limits = [self.bottleneck or Bottleneck.UNKNOWN] if self.outcome is TrialOutcome.GENERATOR else []
        if self.failed_on_busy_machine and Bottleneck.OTHER_PROGRAMS not in limits:
            limits.append(Bottleneck.OTHER_PROGRAMS)
        return limits


@dataclass(frozen=True, slots=True)
class Capacity:
    """The state or result of a search for the highest sustainable rate; ``trials`` are the finished runs, in order."""

    objective: str
    """The latency or other threshold that a rate must meet, such as ``p99 < 50 ms``."""
    unit: str
    """``writes/s``, ``reads/s`` or ``requests/s``."""
    trials: tuple[Trial, ...] = ()
    next_rate: int | None = None
    """The rate of the trial in progress; None when the search is over."""
    cut_short: str = ""
    """Why the search ended before it had found the cluster's limit; empty if it did not end early."""
    unmet: tuple[str, ...] = ()
    """One sentence for each failed threshold that applies to the sustainable rate, not to a single trial."""

    def pass_and_fail_counts(self, rate: int) -> tuple[int, int]:
        outcomes = [trial.outcome for trial in self.trials if trial.rate == rate]
        passed = outcomes.count(TrialOutcome.SUSTAINED)
        failed = len(outcomes) - passed - outcomes.count(TrialOutcome.VOID)
        return passed, failed

    def pass_margin(self, rate: int) -> int:
        """Return the number of passed trials minus the number of failed trials at this rate."""
        passed, failed = self.pass_and_fail_counts(rate)
        return passed - failed

    @property
    def max_allowed_rate(self) -> float:
        """The highest allowed rate: 80 % of the lowest rate that caused an election, or infinite without elections."""
        rates_with_election = [trial.rate for trial in self.trials if trial.outcome is TrialOutcome.ELECTION]
        return MAX_SHARE_OF_ELECTION_RATE * min(rates_with_election, default=inf)

    @property
    def lowest_failed_trial(self) -> Trial | None:
        """A failed trial at the lowest rate that failed more often than it passed, or that ever caused an election."""
        # Among the trials at one rate, this order decides. GENERATOR precedes OVERLOADED, so that the cluster is called
        # overloaded only if the generator was not at its limit in any of them.
        failures = (TrialOutcome.ELECTION, TrialOutcome.GENERATOR, TrialOutcome.OVERLOADED)
        failed = []
        for trial in self.trials:
            is_at_failing_rate = trial.outcome in failures and self.pass_margin(trial.rate) < 0
            if trial.outcome is TrialOutcome.ELECTION or is_at_failing_rate:
                failed.append(trial)
        return min(failed, key=lambda trial: (trial.rate, failures.index(trial.outcome)), default=None)

    @property
    def rps(self) -> int | None:
        """The sustainable rate: the highest rate below `lowest_failed_trial` with more passed than failed trials."""
        failing = self.lowest_failed_trial
        below = [trial.rate for trial in self.trials if failing is None or trial.rate < failing.rate]
        passing = [rate for rate in below if rate <= self.max_allowed_rate and self.pass_margin(rate) > 0]
        return max(passing, default=None)

    @property
    def confirmed(self) -> bool:
        """Whether at least two trials passed at the sustainable rate."""
        rps = self.rps
        if rps is None:
            return False
        passed, _ = self.pass_and_fail_counts(rps)
        return passed >= 2

    @property
    def generator_bound(self) -> bool:
        """Whether the load generator, not the cluster, was the bottleneck in `lowest_failed_trial`."""
        failing = self.lowest_failed_trial
        return failing is not None and failing.outcome is TrialOutcome.GENERATOR

    @property
    def _highest_passed_rate(self) -> int:
        return max((trial.rate for trial in self.trials if trial.outcome is TrialOutcome.SUSTAINED), default=0)

    @property
    def noisy_trial(self) -> Trial | None:
        """The lowest trial that failed on a busy machine, either far below a sustained rate or at the limit found."""
        sustained = self._highest_passed_rate
        limit = self.lowest_failed_trial
        noisy = []
        for trial in self.trials:
            is_far_below = trial.rate <= _FAR_BELOW * sustained
            is_at_limit = limit is not None and trial.rate == limit.rate
            if trial.failed_on_busy_machine and (is_far_below or is_at_limit):
                noisy.append(trial)
        return min(noisy, key=lambda trial: trial.rate, default=None)

    @property
    def is_unreliable(self) -> bool:
        return self.noisy_trial is not None

    @property
    def is_bisecting_noise(self) -> bool:
        """Whether the search should end, because further trials would only measure how busy this machine is. That is
        never so before some rate has been sustained."""
        failures = sum(trial.failed_on_busy_machine for trial in self.trials)
        return self.is_unreliable and self.rps is not None and failures >= MAX_FAILURES_ON_BUSY_MACHINE

    @property
    def bottleneck(self) -> Bottleneck:
        """What on this machine may have set the limit in place of the cluster; empty if nothing did."""
        if self.is_unreliable:
            return Bottleneck.OTHER_PROGRAMS
        failing = self.lowest_failed_trial
        if failing is None or not self.generator_bound:
            return Bottleneck.NOT_RECORDED
        return failing.bottleneck or Bottleneck.UNKNOWN

    @property
    def is_lower_bound(self) -> bool:
        """Whether the cluster may sustain more than `rps`, because the search did not reach its limit."""
        return self.rps is not None and (
            self.lowest_failed_trial is None or self.generator_bound or bool(self.cut_short)
        )

    @property
    def best_trial_index(self) -> int | None:
        """The index in `trials` of the last trial that passed at the sustainable rate."""
        rps = self.rps
        for index, trial in reversed(list(enumerate(self.trials))):
            if trial.rate == rps and trial.outcome == TrialOutcome.SUSTAINED:
                return index
        return None

    @property
    def short_result_text(self) -> str:
        """The sustainable rate as text, without the rate that failed."""
        doubt = "unreliable: " if self.is_unreliable else ""
        rps = self.rps
        if rps is None:
            return f"{doubt}no rate was sustained at {self.objective}"
        at_least = "at least " if self.is_lower_bound else ""
        return f"{doubt}sustains {at_least}{rps:,} {self.unit} at {self.objective}"

    @property
    def limit_text(self) -> str:
        """What happened at the rate that failed; empty if none did."""
        noisy = self.noisy_trial
        if noisy is not None:
            sustained = self._highest_passed_rate
            although = f", although {sustained:,} was" if sustained > noisy.rate else ""
            return f"{self.bottleneck.label}: {noisy.rate:,} {self.unit} was not sustained{although}"
        failing = self.lowest_failed_trial
        if failing is None:
            return ""
        if failing.outcome is TrialOutcome.ELECTION:
            return f"{failing.rate:,} caused an election"
        if failing.outcome is TrialOutcome.OVERLOADED and self.rps:
            return f"{failing.rate:,} does not"
        return f"at {failing.rate:,} {self.unit}, {failing.reason}"

    @property
    def result_text(self) -> str:
        """The result as text: ``sustains 1,240 writes/s at p99 < 50 ms; 1,360 does not``."""
        return self._result_with(self.limit_text)

    @property
    def text_after_verdict(self) -> str:
        """The `result_text` for a line that begins with the verdict. If a rate was sustained, the verdict already names
        any `bottleneck`, so this text does not repeat it."""
        return self._result_with("" if self.bottleneck and self.rps is not None else self.limit_text)

    def _result_with(self, limit_text: str) -> str:
        doubt = " (not confirmed)" if self.rps is not None and not self.confirmed else ""
        return "; ".join(filter(None, (self.short_result_text + doubt, limit_text, self.cut_short)))


def expected_trial_count(capacity: Capacity) -> int | None:
    """Estimate the trials of the whole search; return None until one rate has passed and a higher one has failed.

    Each trial halves the logarithm of the ratio between these two rates, down to `RESOLUTION`. Then both are repeated.
    Example: between 400 and 800, four trials leave a ratio of 1.044, and two more confirm the result.
    """
    passing = capacity.rps
    failing = capacity.lowest_failed_trial
    if passing is None or failing is None:
        return None
    halvings = max(0, ceil(log2(log(failing.rate / passing, RESOLUTION))))
    confirmations = 1 if capacity.confirmed else 2
    return min(len(capacity.trials) + halvings + confirmations, MAX_TRIALS)
