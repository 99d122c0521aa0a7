"""Keeps the released names of modules, classes and functions importable after they have moved or been renamed."""

from __future__ import annotations

import re
import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import ModuleType

_PACKAGE = "confman_tui."
MOVED: dict[str, str] = {}
"""The present name of a module by its old one; the modules of a package move with it."""
_RENAMED: dict[str, dict[str, str]] = {}
"""For each present module, the present names of its classes and functions by their old ones."""


def _read_table() -> None:
    for row in _TABLE.replace("\n  ", " ").strip().splitlines():
        modules, _, members = row.partition(": ")
        old, _, new = modules.partition(" > ")
        if new:
            MOVED[_PACKAGE + old] = _PACKAGE + new
        if members:
            _RENAMED.setdefault(_PACKAGE + (new or old), {}).update(re.findall(r"(\w+)>(\S+)", members))


def _present_name(module: str) -> str:
    prefix = module
    while prefix and prefix not in MOVED:
        prefix = prefix.rpartition(".")[0]
    return _present_name(MOVED[prefix] + module[len(prefix) :]) if prefix else module


class MovedModules:
    """A finder and loader for `sys.meta_path`. Both names give the same module, so its classes exist only once."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if _present_name(name) != name:
            return ModuleSpec(name, self)  # type: ignore[arg-type]
        if name in _RENAMED and (spec := PathFinder.find_spec(name, path)) and type(spec.loader) is SourceFileLoader:
            spec.loader = _OldMembersLoader(name, spec.loader.path)
            return spec
        return None

    def create_module(self, spec: ModuleSpec) -> None:
        """Accept the default module, since `exec_module` replaces it."""

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = import_module(_present_name(module.__name__))


class _OldMembersLoader(SourceFileLoader):
    """Gives a module a ``__getattr__`` that finds its classes and functions under their old names."""

    def exec_module(self, module: ModuleType) -> None:
        def find(old: str) -> object:
            if (new := _RENAMED[self.name].get(old)) is None:
                raise AttributeError(f"module {self.name!r} has no attribute {old!r}", name=old, obj=module)
            home, _, name = new.rpartition(".")
            return getattr(import_module(_PACKAGE + home) if home else module, name)

        vars(module)["__getattr__"] = find
        super().exec_module(module)


# A row is "old.module > new.module: OldName>NewName old_name>other.module.new_name"; indented lines continue it.
_TABLE = """
checks.counters: count_in>parse_count
checks.durability.finding: broken_words>violations_text
checks.durability.late > checks.durability.late_phantoms: LateReading>LatePhantomResult LateWrites>RefusedWrites
checks.durability.node_reader: Reader>EntryReader
checks.durability.rules: Demand>KeyExpectation demand>expectation_of Fate>WriteFate fate_of>write_fate
checks.durability.slices: paced>cooperatively choose>sample_writes
checks.durability.verification: Standing>CatchUpStatus
checks.fault_context: after_fault>after_fault_text
checks.leases: Ending>LeaseLoss
checks.reads.evidence: unexplained>violation_evidence
checks.reads.finding: age_words>format_age stale_words>format_stale_read
checks.reads.judgement > checks.reads.analysis: Promise>ReadGuarantee judge>analyse_reads
checks.stuck_writes > checks.stalled_writes: StuckWrites>StalledWriteCounter
clients.answers > clients.responses: Answer>NodeResponse not_confman>unknown_system_error
  redirected_again>redirected_again_error redirected_away>redirected_away_error
clients.api > clients.errors: NotConfmanError>UnknownSystemError
clients.bounds: time_for>transfer_time_s
clients.client: ConfmanClient>ClusterClient
clients.detection > clients.discovery.detection: Found>DetectedSystem
clients.diagnosis > clients.discovery.diagnosis
clients.exchange: Opened>OpenResponse Exchange>RequestSender oversized>oversized_error
clients.grpc.codec: whole_fields>complete_fields_size
clients.grpc.framing: Status>GrpcStatus
clients.http_failures: plain>printable_line
clients.policy: Step>NextAction Refusal>LoginRefusal Call>RequestPolicy
clients.protocols > clients.discovery.protocols: Served>EtcdProtocolSupport
clients.redirects: cleaned>format_location
cluster.attribution > cluster.election_analysis.attribution
cluster.caught_up: Behind>LaggingNode CatchUp>CatchUpTracker awaited>nodes_to_wait_for
cluster.downtime.gaps: Drained>WriteActivity
cluster.election_cause > cluster.election_analysis.cause: Answers>RecentResponses AnswerLog>ResponseLog
  Evidence>ElectionEvidence Judgement>CauseDiagnosis judge>diagnose_cause
cluster.election_meter > cluster.election_analysis.meter
cluster.faults > faults
cluster.light_transport > clients.light_transport
cluster.member_changes: changes>membership_changes
cluster.observer > observer
cluster.open_election > cluster.election_analysis.open_election: Step>ElectionStep
cluster.polling: parse_answer>parse_response
cluster.recovery: span_of>measuring_span_s back_at>recovered_at
cluster.transfer > cluster.election_analysis.transfer
cluster.unlisted_leader: witness>follower_of_unlisted_leader
cluster.watch_mode > cluster.polling_mode: WatchMode>PollingMode agrees>all_follow_leader
cluster.watched > cluster.watch_summary: Watched>WatchSummary
core.child_process.inside: keep_output_for_messages>reserve_stdout_for_messages
core.child_process.pipes: line_of>encode_message MessageCutter>MessageDecoder
core.lacking > core.local_limits: Lack>LocalLimit lacking>local_limit_of chain>error_chain reason_of>exit_reason_of
core.paths: settle_home>ensure_home needed_folder>writable_folder_or_fallback
core.saved_text > core.text_encoding: decoded>decode_text
core.signals: heeded>unignored_exit_signals stand>install_exit_handlers handled>handle_exit_signals
  end_soon>schedule_forced_exit end>exit_program
core.signs > core.glyphs
core.streams: write_what_can_not_be_encoded>install_encoding_fallbacks check_can_show>check_terminal_supports_tui
demo.allocator > demo.raft.heap_trimmer
demo.answers > demo.server.responses: Answer>AsgiResponse Listing>StreamedList
demo.api > demo.server.api
demo.body > demo.server.body: Shape>BodySchema
demo.datafolder > demo.processes.data_folder: sweep>remove_abandoned_folders
demo.disk > demo.storage.disk: open_plain>open_regular_file read_plain>read_regular_file
demo.dotnet > demo.server.dotnet: written_time>format_time stored_time>format_time_ms location>redirect_location
demo.ending > demo.processes.exit_text: why_ended>exit_reason word_for>short_exit_reason way_on>recovery_advice
demo.etcd > demo.processes.etcd
demo.etcd_node > demo.processes.etcd_node
demo.format_1 > demo.storage.format_1
demo.heartbeats > demo.raft.heartbeats
demo.impairment > demo.raft.impairment
demo.journal > demo.storage.journal
demo.journal_file > demo.storage.journal_file: mark_of>encode_mark Mark>EndMark record>encode_record
demo.leading > demo.raft.replication: Leading>Replicator
demo.lean_imports: leave_out>block_unused_imports
demo.links > demo.raft.links
demo.log_entries > demo.storage.log_entries
demo.log_matching > demo.raft.log_matching: Outcome>MatchResult heartbeat>as_heartbeat next_index>next_index_response
demo.meta > demo.storage.meta
demo.metrics > demo.raft.metrics: NodeMetrics>RaftMetrics
demo.pending_writes > demo.raft.pending_writes
demo.ports > demo.processes.ports: taken>port_taken_error
demo.prevote > demo.raft.prevote
demo.processes: Node>demo.processes.node_processes.NodeProcess Processes>demo.processes.node_processes.ProcessCluster
demo.pysyncobj_hacks > demo.raft.pysyncobj_hacks: use>install_storage
demo.raft: RaftNode>demo.raft.node.RaftNode
demo.raft_model > demo.raft.values: GapError>LogGapError
demo.reads > demo.raft.read_barrier
demo.remover > demo.processes.remover
demo.resource > demo.server.resource: Call>AsgiRequest
demo.server: run>demo.server.runner.run
demo.snapshot > demo.storage.snapshot
demo.snapshot_file > demo.storage.snapshot_file: Writer>SnapshotWriter Reader>SnapshotReader
demo.storage: Storage>demo.storage.startup.Storage open_storage>demo.storage.startup.open_storage
  align_journal>demo.storage.startup.align_journal
demo.store > demo.storage.store: Namespace>StoredNamespace Entry>StoredEntry
demo.supervisor > demo.processes.supervisor
demo.terms > demo.raft.terms: newer>newer_term_response hopeless_candidate>step_down_message
demo.upgrade > demo.storage.upgrade
faults.control: WithoutLinks>RefusesLinkFaults
faults.fault_log: early_return>external_undo
faults.guard: StillStands>UndoFailed
faults.lifecycle: Change>FaultTransition Limits>FaultTimeLimits
faults.local_process: shown_command>format_command hidden_secrets>redact_secrets listening>listening_sockets
  accepts>accepts_connections
faults.node_return > faults.node_recovery: NodeReturn>NodeRecovery
faults.report: failed_to_return>failed_to_recover no_return_text>no_recovery_text early_return_text>external_undo_text
faults.return_meter > faults.recovery_timer: ReturnMeter>RecoveryTimer
faults.users_nodes > faults.external_nodes: UsersNodes>ExternalNodes
history.finding: Status>FindingStatus
history.jepsen: lines_of>jepsen_lines
load.calls > load.operations.mix: Asked>PreparedRequest call_makers>request_factories mixed>weighted_mix
load.cas_calls > load.operations.cas_requests: CasCalls>CasRequests
load.causes > load.transport.failures: of_redirect>failure_from_redirect of_outcome>failure_from_response
  of_error>failure_from_error
load.client_pool > load.transport.client_pool: AnyClient>RequestClient
load.connection > load.transport.node_socket: Connection>NodeSocket
load.context: from_variables>context_from_variables inject>attach_context
load.cpu_wait > load.metrics.cpu_wait: waited_s>run_queue_wait_s
load.entries > load.operations.reads_and_writes: reads_of>seeded_key_reads take_token>new_key_token
load.exchange > load.request_sender: Exchange>UserRequestSender
load.failure_rows > load.metrics.failure_rows
load.generator_use > load.metrics.generator_use: Used>MeanAndMax UseTotals>GeneratorUseTotals
load.grpc_client > load.transport.grpc_client
load.histogram > load.metrics.histogram: slots_of>decode_buckets
load.http_client > load.transport.http_client: AnswerTooLarge>ResponseTooLarge Answer>RawResponse Client>Http1Client
load.key_calls > load.operations.key_requests: KeyCalls>KeyRequests
load.locust_csv > load.locust_support.locust_csv
load.locust_hacks > load.locust_support.locust_hacks: sockets>replaced_sockets
load.locust_logs > load.locust_support.locust_logs
load.locust_setup > load.locust_support.locust_setup: prepare>prepare_locust
load.open_files: allow>raise_open_file_limit
load.payloads > load.operations.payloads: maker_of>payload_factory
load.recorder > load.metrics.recorder
load.response > load.transport.locust_response: Response>LocustResponse
load.run_model: Opening>OpeningSeconds Uncorrected>UncorrectedLatencies
load.saturation > load.metrics.saturation: Limit>GeneratorLimit waited>engine_cpu_wait over_limit>exceeded_limit
  BoundRule>GeneratorBoundDetector
load.schedule: senders_for>default_open_loop_users
load.second > load.metrics.second_counts: add_up>add_counts
load.stalls > load.metrics.stalls
load.timer: TimerFile>TimerfdTimer LoopTimer>GeventTimer
load.totals > load.metrics.totals
load.undisturbed > load.gil_tuning: undisturbed>tuned_gil_and_gc
load.workers.clock_offset: anchor>clock_anchor
load.workers.envelope > load.workers.protocol.envelope: NoMessage>InvalidMessage from_worker>decode_from_worker
  from_master>decode_from_master
load.workers.gate > load.workers.protocol.gate: on_the_wire>min_wire_bytes Connection>GatedConnection
load.workers.intake > load.workers.master_side.intake
load.workers.launcher > load.workers.master_side.launcher
load.workers.listeners > load.workers.protocol.listeners: private_pair>private_socket_pair
load.workers.locust_master > load.workers.master_side.locust_master: MessageTaker>MessageHandler
  listen>start_master_runner in_order_of_users>in_dispatch_order
load.workers.master > load.workers.master_side.master: waited>wait_until
load.workers.master_run > load.workers.master_side.master_run
load.workers.merge > load.workers.master_side.merge
load.workers.merged_seconds > load.workers.master_side.sample_emitter: MergedSeconds>SampleEmitter
load.workers.messages > load.workers.protocol.messages: plain>sanitize_text Kind>MessageKind identity>version_info
  version_words>format_version ClockAsked>ClockRequest Drained>WorkerDrained ClockAnswer>ClockResponse
load.workers.plan: LeftAtOnceError>WorkerInterruptedError WorkerOptions>WorkerConfig
load.workers.plausible > load.workers.protocol.plausibility: ReportsOfWorker>WorkerReportChecker
load.workers.sockets > load.workers.protocol.sockets
load.workers.trust > load.workers.certificate_check: untrusted>first_certificate_error
load.workers.worker: work>serve_master
load.workers.worker_record > load.workers.master_side.worker_record: MasterOfIntake>MasterInterface
observer.member_tracker: MemberWatch>MemberTracker
observer.messages: BookWrites>SetWriteLogging BeAlert>PollFaster WatchReturn>TrackRecovery
  ReturnEnded>EndRecoveryTracking Polling>PollingStarted
observer.process: Watch>ObserverService live>serve
observer.registers: ReportedRegisters>RegisterWorkloads
observer.reports: ReportedWrites>ProbeWriteReporter
results.account > results.timeline.run_timeline: Account>RunTimeline led_at>elected_at Kind>IncidentKind
  Happening>Incident account_of>incidents_of member_happenings>membership_incidents happenings>cluster_incidents
  fault_words>fault_text cause_words>election_cause_text election_words>election_text stuck_words>stalled_writes_text
  outage_words>outage_text return_words>recovery_text steps_words>recovery_steps_text cost_words>recovery_cost_text
results.cluster_events > results.timeline.cluster_events
results.comparison.comparability: remarks>minor_differences
results.comparison.judging > results.comparison.significance: judged>compare_metrics
results.comparison.model: Verdict>ComparisonVerdict Unit>ComparisonUnit Method>SignificanceTest Metric>ComparedMetric
results.comparison.table: opening>intro_lines
results.comparison.words > results.comparison.text: metric_words>metric_with_unit figure>format_value
  change_words>change_text interval_words>interval_text side_words>side_text worse_words>worse_metrics_text
results.contents > results.results_only: Loaded>FolderResults
results.election_causes: cause_count_words>cause_counts_text
results.files.election_files: write_verdict>write_verification
results.files.environment: circumstances>environment_document
results.files.event_lines: EventLine>RawEventLine Header>EventLogHeader
results.files.history_file: truncation>truncation_finding
results.files.output_folder: keep_rights>copy_permissions
results.files.return_files > results.files.recovery_files: return_document>recovery_document
  return_fields>recovery_fields write_returns>write_recoveries
results.files.timeline_csv: bound_mark>generator_bound_mark window_mark>downtime_mark
results.formatting: sensible>three_digits asked>format_target_rate
results.graphs.model: Unit>AxisUnit
results.headline: opening>verdict_prefix figures_of>headline_texts
results.late_phantoms: late_words>late_phantoms_text late_reason>late_phantoms_reason
  verdict_with_late>verification_with_phantoms result_with_late>result_with_phantoms
  series_with_late>series_with_phantoms drill_with_late>drill_with_phantoms
results.model: Series>RunSeries
results.previous_run: KeptRun>PreviousRun
results.reports.circumstances > results.reports.conditions: part_of>section_of cluster_words>cluster_text
  how_measured>setup_tables limits_of>caveats_of
results.reports.drawing: Picture>SvgChart picture>draw_graph lanes>draw_lanes
results.reports.model: Fact>SummaryTile
results.reports.story > results.reports.chart_data: Story>TimeChartData story_of>time_chart_data
results.reports.time_pictures: over_time>time_charts
results.reports.writing: reports_of_this_program>write_reports_for_own_runs
results.roles > results.timeline.roles: LeaderChange>LeadershipStart
results.statistics.curve: Line>LinearFit line_through>fit_line
results.statistics.drill_rounds: figures_of>round_metrics restarted>restart_progress summary_of>drill_metric_texts
results.statistics.joint_test: Measured>MetricSamples can_differ>has_enough_runs chances_together>adjusted_p_values
results.statistics.opening > results.statistics.first_seconds: opening_matters>first_seconds_differ
results.statistics.repeats: combined>merge_repeats added_verdicts>merge_verifications added_reads>merge_reads_verdicts
  typical>median_of
results.statistics.series_shape: whole_points>usable_points typical_rps>median_rps
results.store.circumstances > results.store.process_info: Circumstances>RunEnvironment
  circumstances_here>collect_environment
results.store.early_results: take_in>migrate_early_results
results.store.families: distinct>without_copies
results.store.listing: shown>run_details_text shown_as_json>run_details_json kept_table>run_details_table
results.store.manifest: Watch>MonitoringInfo Cluster>ClusterInfo Figures>ManifestMetrics
  corrected>fix_legacy_drill_reason
results.store.measured > results.store.manifest_fields: judged>outcome_fields fields_of>verdict_fields
  measured>manifest_fields_of figures_of>scenario_run_metrics series_figures>series_run_metrics
results.store.run_store: read_judged>read_manifest_with_verdict is_under_way>is_in_progress
results.tables.drill_table: returns_table>recovery_table
results.tables.election_words > results.tables.election_text: term_words>term_text happened_table>incidents_table
results.tables.return_words > results.tables.availability_text: unserved_words>unserved_text
results.tables.run_tables: figure>format_measure opening_table>first_seconds_table shares_table>node_shares_table
results.tables.sentences: reads_words>read_routing_text away_note>unfollowed_redirects_note
  bound_line>generator_bound_line opening_line>first_seconds_line change_words>change_text
  watch_line>monitoring_load_line store_lines>system_caveat_lines
results.tables.series_table: value_words>step_value_text verdict_of>series_metric_texts stop_words>stopped_early_text
  slope_words>slope_text
results.thresholds.asked > results.thresholds.selection: asked_of>configured_thresholds chosen_of>planned_scenarios
  every_run>runnable_names
results.thresholds.evaluation: stands>threshold_result judged>check_value final>check_final figure>threshold_value
  election_figure>election_value judged_again>recheck_verification
results.thresholds.listing: listing>help_text
results.thresholds.live: seconds_without_writes>downtime_durations
results.thresholds.metrics: Of>RequestGroup
results.thresholds.stretch > results.thresholds.request_window: Stretch>RequestWindow
results.thresholds.words > results.thresholds.text: value_words>format_threshold_value present_words>current_value_text
  state_words>threshold_state_text failure_words>threshold_failure_text count_words>threshold_count_text
results.track > results.timeline.track
results.verdict: word_of>short_reason in_order>verdict_from_reasons of_writes>durability_reasons of_trial>trial_reasons
  of_capacity>capacity_reasons of_load>drill_load_reasons
results.watch_words > results.monitoring_text: since>since_text pace_words>polling_text
session.cpu_monitor > session.monitors.cpu_monitor
session.event_log.recording: Sparse>WatchEventFilter
session.event_text: deferred_words>deferred_run_text refused_words>sweep_refusal_text
session.monitors.cpu_monitor: GeneratorWatch>GeneratorMonitor
session.monitors.read_check: pace_of>register_pace
session.patience > session.shutdown_deadline: Patience>ShutdownDeadline
session.running.changes: plan_drill>set_drill_options plan_sweep>set_sweep_sizes put_back>reset_data
session.running.drill: with_load>with_load_verdict
session.running.fault_conductor: faults_conducted>running_fault_schedule
session.running.fault_plan: schedule_words>schedule_text
session.running.runs: Step>SeriesStep settings_here>effective_settings announce>announce_run under_way>as_current_run
session.running.series: EntriesInTheWayError>TooManyKeysError SeriesKeeper>SeriesSaver
session.saving.amending: amend>add_late_phantoms
session.saving.run_keeping > session.saving.run_saver: Keeps>SavingSession RunKeeping>RunSaver
session.saving.run_manifest: planned>manifest_fields_of_plan
session.target > session.cluster_access
session.target.connection > session.cluster_access.connection: Connection>ClusterConnection
session.target.identify > session.cluster_access.identify: secret_for>api_key_for
session.target.leftovers > session.cluster_access.leftovers: in_use>tiers_in_use_lines
  nothing_to_remove>nothing_to_remove_text
session.workers: invitation>join_command_text open_bind>public_bind_warning
settings.client_variables > settings.sources.client_variables
settings.command_line: Parsed>ParsedCommandLine
settings.fault_kinds: amount_words>format_amount done_words>format_fault
settings.fault_means: Target>CommandTarget
settings.fault_schedule: written>format_schedule draw>random_schedule
settings.options.screen > settings.options.tui: ScreenOptions>TuiOptions
settings.options.watching > settings.options.monitoring
settings.origins > settings.sources.origins
settings.resolution: Resolved>ResolvedSettings
settings.scenarios: ran_as>name_with_users
settings.settings_file > settings.sources.settings_file
settings.sources: origins_of>settings.sources.precedence.origins_of
settings.tiers: namesakes>case_collisions tier_and_rest>split_tier_prefix
settings.values.numbers: with_unit>split_unit size_words>format_size several>split_list
settings.values.places > settings.values.locations
settings.values.typed > settings.values.input_text: plain>replace_lookalikes shown>quote_input named>describe_character
settings.values.words > settings.values.strings
settings.volume: largest>peak_volume
settings.worker_token: of_this_program>generated_token
tui.actions.leaving > tui.actions.quitting: LeavingActions>QuitActions
tui.actions.view: picture_with_blanks>preserve_svg_spaces
tui.app: dispatched>actions_by_command
tui.charts.axis: run_axis>whole_run_axis span_words>format_span clock_words>format_clock
tui.charts.grid: stretches>adjacent_ranges
tui.charts.latency_classes > tui.state.latency_buckets: LatencyClasses>LatencyBuckets together>sum_buckets
tui.charts.marks: keep_apart>resolve_label_overlaps
tui.charts.spark > tui.widgets.cards
tui.charts.spec: Mark>MarkSpec
tui.charts.strips: Picture>StripCache
tui.colours: Look>ThemeStyles
tui.command_palette > tui.actions.command_palette
tui.election_card: Step>CardStep steps_of>observed_steps awaited>awaited_step step_words>step_lines
  gap_words>downtime_and_stall_text
tui.escape_codes > tui.terminal.escape_codes
tui.frame > tui.state.frame: ReplayMark>ReplayPosition
tui.history.reads: ReadsSeen>ReadCounts
tui.kept_runs > tui.run_history
tui.kept_runs.asks > tui.run_history.prompts: removal>delete_confirmation
tui.kept_runs.course > tui.run_history.graph_data: Course>GraphData course>load_graph_data
tui.kept_runs.history_screen > tui.run_history.history_screen: Host>HistoryCallbacks
tui.kept_runs.listing > tui.run_history.listing: Mood>RunMarker verdict_mood>verdict_marker Column>RunColumn
  Order>SortOrder found>filter_rows about>details_line
tui.kept_runs.opened > tui.run_history.run_dialogs: Doing>SavedRunActions state_of>initial_state_of
tui.kept_runs.reading > tui.run_history.reading: Listing>SavedRunList listing>list_runs opened>load_run
  compared>load_comparison report>save_report
tui.kept_runs.run_table > tui.run_history.run_table: mood_style>marker_style
tui.keys.availability: Circumstances>KeyContext why_not>why_unavailable why_no_reading>why_history_unavailable
tui.log > tui.state.event_log: deferred_words>deferred_text fault_words>fault_text
tui.replay.export: moments>frame_times
tui.replay.keyframes: Picture>Keyframe Mark>Bookmark
tui.replay.run: the_run>requested_run
tui.rows > tui.state.rows
tui.run_fit > tui.state.window_fitter: RunFit>WindowFitter
tui.run_screen > tui.run_app: finish>run_and_report decide>report_exit_code
tui.scenario_menu > tui.widgets.scenario_menu
tui.screens.asks > tui.screens.forms
tui.screens.dialog: Host>DialogHost
tui.screens.sheet > tui.screens.result_dialog: Sheet>ResultDialog said>text_block lines_of>table_lines
tui.state: UiState>tui.state.ui_state.UiState initial>tui.state.ui_state.initial_state
tui.status > tui.widgets.header_parts: writes>writes_badge led>leader_badge stranger_words>unlisted_leader_text
  watch>polling_interval replay>replay_badge
tui.terminal: drop_misleading>tui.terminal.capabilities.drop_misleading_variables
  copied_by_tmux>tui.terminal.capabilities.copy_via_tmux has_no_clipboard>tui.terminal.capabilities.has_no_clipboard
tui.textual_hacks: OwnCells>DirectCellsWidget PatientParser>PasteTimeoutParser EnduringDriver>HangupSafeDriver
tui.updates > tui.state.updates: asked>queue_scenarios
tui.widgets.change > tui.widgets.throughput_change: change_words>format_change
tui.widgets.graph > tui.widgets.graphs.graph: Graph>GraphWidget
tui.widgets.graph_base > tui.widgets.graphs.base
tui.widgets.keybar: packed>pack_rows
tui.widgets.live_histogram > tui.widgets.graphs.live_histogram
tui.widgets.offline: stands>is_offline
tui.widgets.running_row: row_shown>running_or_last_row
tui.widgets.scenario_table: Column>ScenarioColumn
tui.widgets.stream_graphs > tui.widgets.graphs.stream_graphs
tui.widgets.timeline > tui.widgets.graphs.timeline
workloads.registers: value_in>parse_register_value
workloads.streams.calls: rest>sleep_unless perform>send_call
"""
_read_table()
