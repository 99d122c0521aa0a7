"""What can be stated about a run or a series, apart from its requests and the checks of the cluster."""

from dataclasses import replace

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Bottleneck, Reason
from confman_tui.faults.statements import DownAgain
from confman_tui.findings.advice import MEASURE_PRECISELY, RUN_AGAIN, Advice, AdviceContext
from confman_tui.findings.statement import Statement
from confman_tui.measurement.bottleneck import REMEDIES
from confman_tui.results.model import ThresholdOutcome, ThresholdState, Trend
from confman_tui.results.statistics.trend import not_steady_text
from confman_tui.results.thresholds.text import threshold_failure_text

_STOPPED_EARLY = Advice(Reason.STOPPED_EARLY, RUN_AGAIN)


def _advice_on_bottleneck(bottleneck: Bottleneck) -> Advice:
    return Advice(bottleneck.label, f"try {REMEDIES[bottleneck]}, or less load")


class ThresholdNotMet(Statement, frozen=True):
    """Its subject is the threshold's expression."""

    kind = "threshold"
    model_field = "threshold"
    usual_advice = Advice(Reason.THRESHOLD_FAILED.label, "look at the graphs of the run's report")
    if_without_data = Advice(
        Reason.THRESHOLD_UNKNOWN.label, "choose a scenario and flags that give the data that it lacks"
    )
    if_imprecise = if_without_data.for_cause(MEASURE_PRECISELY)
    if_inconclusive = Advice(Reason.THRESHOLD_INCONCLUSIVE, "run it again, and for longer if something had not ended")
    if_lacks_writes = if_inconclusive.for_cause("add --probe 100ms, or run a scenario that writes")
    if_probed_rarely = if_inconclusive.for_cause("use a shorter --probe")
    if_unanswered = if_inconclusive.for_cause("raise the request timeout above the limit")
    if_omits_timeouts = Advice(
        Reason.THRESHOLD_OMITS_TIMEOUTS, "add a threshold on failures, or raise the request timeout"
    )

    threshold: ThresholdOutcome

    @property
    def word(self) -> Reason:
        return {
            ThresholdState.UNKNOWN: Reason.THRESHOLD_UNKNOWN,
            ThresholdState.INCONCLUSIVE: Reason.THRESHOLD_INCONCLUSIVE,
            ThresholdState.PASSED: Reason.THRESHOLD_OMITS_TIMEOUTS,
        }.get(self.threshold.state, Reason.THRESHOLD_FAILED)

    def sentence(self, names: NodeNames) -> str:
        return threshold_failure_text(self.threshold)

    def advice_on(self, context: AdviceContext) -> Advice:
        if self.threshold.state is ThresholdState.UNKNOWN:
            return self.if_without_data if self.threshold.value is None else self.if_imprecise
        if self.threshold.lacks_writes:
            return self.if_probed_rarely if context.had_probe_interval else self.if_lacks_writes
        if self.threshold.is_in_doubt and self.threshold.unanswered:
            return self.if_unanswered
        if self.threshold.is_in_doubt:
            return self.if_inconclusive if self.threshold.with_timeouts is None else self.if_omits_timeouts
        if context.report_command:
            return replace(self.usual_advice, text=f"look at the graphs of `{context.report_command}`")
        return self.usual_advice


class NothingMeasured(Statement, frozen=True):
    kind = "nothing_measured"
    usual_advice = _STOPPED_EARLY
    if_in_warmup = Advice(Reason.STOPPED_IN_WARMUP, "let it run past the warm-up")

    stop: Reason

    @property
    def word(self) -> Reason:
        return self.stop

    def sentence(self, names: NodeNames) -> str:
        return f"{self.stop}, before any request was measured"

    def advice_on(self, context: AdviceContext) -> Advice:
        if context.was_stopped_by_program:
            return StoppedEarly.if_by_program
        return self.if_in_warmup if self.stop is Reason.STOPPED_IN_WARMUP else self.usual_advice


class StoppedEarly(Statement, frozen=True):
    kind = "stopped_early"
    usual_advice = _STOPPED_EARLY
    if_by_program = usual_advice.for_cause("run for less time, or with less load")

    seconds: float

    def sentence(self, names: NodeNames) -> str:
        return f"stopped early, after {self.seconds:.1f} s"

    def advice_on(self, context: AdviceContext) -> Advice:
        return self.if_by_program if context.was_stopped_by_program else self.usual_advice


class FileEndedRun(Statement, frozen=True):
    kind = "file_ended_run"
    word = Reason.STOPPED_EARLY
    usual_advice = _STOPPED_EARLY.for_cause("if that was not meant, read the run's _output.log")
    last_output: str

    def sentence(self, names: NodeNames) -> str:
        return "the locustfile ended the run" + (f"; its last output: {self.last_output}" if self.last_output else "")


class GeneratorWasLimit(Statement, frozen=True):
    kind = "generator_bound"
    word = Reason.GENERATOR_BOUND
    usual_advice = _advice_on_bottleneck(Bottleneck.UNKNOWN)
    if_generator = Advice(Bottleneck.GENERATOR.label, "try what the run's summary advises, or less load")
    if_nodes = _advice_on_bottleneck(Bottleneck.NODES)
    if_other_programs = _advice_on_bottleneck(Bottleneck.OTHER_PROGRAMS)
    if_quota = _advice_on_bottleneck(Bottleneck.CPU_QUOTA)

    why: str
    seconds: int
    advice: str
    bottleneck: Bottleneck = Bottleneck.NOT_RECORDED

    def short_sentence(self, names: NodeNames) -> str:
        return self.bottleneck.label

    def sentence(self, names: NodeNames) -> str:
        return f"{self.bottleneck.label if self.bottleneck else 'the generator was the limit'}: {self.why}"

    def advice_on(self, context: AdviceContext) -> Advice:
        general = next(advice for advice in self.all_advice() if advice.label == self.bottleneck.label)
        return replace(general, text=f"try {self.advice}") if self.advice else general


class NotSteady(Statement, frozen=True):
    kind = "not_steady"
    model_field = "trend"
    usual_advice = Advice(Reason.NOT_STEADY, "see the graphs")
    if_climbed = usual_advice.for_cause("use --warmup")
    if_generator_bound = usual_advice.for_cause("try a faster or idle machine")

    trend: Trend

    def sentence(self, names: NodeNames) -> str:
        return not_steady_text(self.trend)

    def advice_on(self, context: AdviceContext) -> Advice:
        if self.trend.last_rps > self.trend.first_rps:
            return context.on_warmup(self.if_climbed, otherwise=self.usual_advice.text)
        if context.was_generator_bound:
            return self.if_generator_bound
        return self.usual_advice


class ResultsInvalid(Statement, frozen=True):
    kind = "results_invalid"
    word = Reason.RESULTS_INVALID
    usual_advice = Advice(Reason.RESULTS_INVALID.label, "read the worker's output, and run it again")
    why: str

    def sentence(self, names: NodeNames) -> str:
        return f"the results are invalid: {self.why}"


class RunInterrupted(Statement, frozen=True):
    kind = "interrupted"
    usual_advice = Advice(Reason.INTERRUPTED, RUN_AGAIN)

    def sentence(self, names: NodeNames) -> str:
        return "the program was ended while it ran"


class NodeLost(Statement, frozen=True):
    """The node went down without an injected fault, and stayed down."""

    kind = "node_lost"
    word = Reason.NOT_RECOVERED
    usual_advice = DownAgain.usual_advice
    state: str
    seconds: float

    def sentence(self, names: NodeNames) -> str:
        return f"{self.nodes_text(names)} did not come back: {self.state} for {self.seconds:.0f} s"


class SeriesStoppedEarly(Statement, frozen=True):
    kind = "series_stopped_early"
    word = Reason.STOPPED_EARLY
    usual_advice = _STOPPED_EARLY
    steps: int
    of: int

    def sentence(self, names: NodeNames) -> str:
        return f"stopped early, after {self.steps} of {self.of} steps"
