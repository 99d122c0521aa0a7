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
"""Maps old module names to current ones; the modules of a package move with the package."""
_RENAMED: dict[str, dict[str, str]] = {}
"""For each current module, maps the old names of its classes and functions to their current names."""


def _parse_rename_table() -> None:
    for row in _TABLE.replace("\n  ", " ").strip().splitlines():
        modules, _, members = row.partition(": ")
        old, _, new = modules.partition(" > ")
        if new:
            MOVED[_PACKAGE + old] = _PACKAGE + new
        if members:
            _RENAMED.setdefault(_PACKAGE + (new or old), {}).update(re.findall(r"(\w+)>(\S+)", members))


def _current_module_name(module: str) -> str:
    prefix = module
    while prefix and prefix not in MOVED:
        prefix = prefix.rpartition(".")[0]
    return _current_module_name(MOVED[prefix] + module[len(prefix) :]) if prefix else module


class MovedModules:
    """A `sys.meta_path` finder and loader that imports an old module name as the same object as the current name."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if _current_module_name(name) != name:
            return ModuleSpec(name, self)  # type: ignore[arg-type]
        if name in _RENAMED and (spec := PathFinder.find_spec(name, path)) and type(spec.loader) is SourceFileLoader:
            spec.loader = _OldMembersLoader(name, spec.loader.path)
            return spec
        return None

    def create_module(self, spec: ModuleSpec) -> None:
        """Return None, so that Python creates a default module; `exec_module` replaces it."""

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = import_module(_current_module_name(module.__name__))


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
__main__: FOR_OTHERS>core.environment.FOREIGN_PREFIXES ONE_LINE>core.environment.SINGLE_LINE_PREFIXES
api.command_runner: CommandRunner>HeadlessCommands
checks.counters: count_in>parse_count
checks.durability.finding: broken_words>violations_text
checks.durability.late > checks.durability.late_phantoms: LateReading>LatePhantomResult LateWrites>RefusedWrites
checks.durability.node_reader: Reader>EntryReader LISTING_BYTES>MAX_LISTING_BYTES
  LISTED_PER_READ>LISTED_ENTRIES_PER_READ REPORT_EVERY>KEYS_PER_PROGRESS_REPORT PAUSES_S>RETRY_DELAYS_S
checks.durability.rules: Demand>KeyExpectation demand>expectation_of Fate>WriteFate fate_of>write_fate
  BROKEN_KEPT>MAX_LISTED_KEYS
checks.durability.slices: paced>iterate_cooperatively choose>sample_writes SLICE_KEYS>MAX_SLICE_KEYS
  CHUNK>ITEMS_PER_YIELD Slice>KeySlice
checks.durability.verification: Standing>CatchUpStatus
checks.end_state: UNRECOVERED_S>MIN_FINAL_OUTAGE_S
checks.fault_context > checks.run_history: after_fault>after_fault_text
checks.leases: Ending>LeaseLoss
checks.reads.availability: Stretch>Period
checks.reads.evidence: unexplained>violation_evidence
checks.reads.finding: age_words>format_age stale_words>format_stale_read MOST_READS>MAX_CHECKED_READS
checks.reads.judgement > checks.reads.analysis: Promise>ReadGuarantee judge>analyse_reads LEAST_READS>MIN_READS
  MOST_LISTED>MAX_LISTED_READS
checks.stuck_writes > checks.stalled_writes: StuckWrites>StalledWriteCounter STUCK_S>STALL_THRESHOLD_S
clients.addresses: DEFAULT_ENTRY>DEFAULT_ENDPOINT
clients.answers > clients.responses: Answer>NodeResponse not_confman>unknown_system_error
  redirected_again>redirected_again_error redirected_away>redirected_away_error
clients.api > clients.errors: NotConfmanError>UnknownSystemError
clients.bounds: time_for>transfer_time_s PROBLEM_BYTES>MAX_ERROR_BYTES HEALTH_BYTES>MAX_HEALTH_BYTES
  METRICS_BYTES>MAX_METRICS_BYTES LIST_BYTES>MAX_STREAMED_LIST_BYTES KEPT_LIST_BYTES>MAX_BUFFERED_BYTES
  KEPT_ITEMS>MAX_BUFFERED_ITEMS LEAST_BYTES_PER_S>MIN_BYTES_PER_S entry_bytes>value_response_limit
clients.client: ConfmanClient>ClusterClient
clients.detection > clients.discovery.detection: Found>DetectedSystem WITHIN_S>PROBE_TIMEOUT_S
clients.diagnosis > clients.discovery.diagnosis
clients.exchange: Opened>OpenResponse Exchange>RequestSender oversized>oversized_error
clients.grpc.codec: whole_fields>complete_fields_size
clients.grpc.framing: Status>GrpcStatus PREFIX>MESSAGE_PREFIX
clients.grpc.gateway: LongRange>RangeStreamTranslator
clients.grpc.transport: LONG_BYTES>STREAMING_THRESHOLD_BYTES
clients.http_failures: plain>printable_line GATEWAY>PROXY_ERROR_STATUSES
clients.leader_requests: PATIENCE_S>STALL_TIMEOUT_S LeaderOf>LeaderGetter Progress>ProgressCallback
clients.light_transport: MOST_BYTES>MAX_BODY_BYTES FRAME_BYTES>MAX_FRAMING_BYTES
clients.metrics.exposition: MOST_LINES>MAX_LINES LINE_CHARACTERS>MAX_LINE_CHARS LARGEST>MAX_COUNT
clients.metrics.health: WINDOW_S>FSYNC_WINDOW_S
clients.node_names: MOST_OTHERS>MAX_ALIASES NodeNames>NodeAliases
clients.policy: Step>NextAction Refusal>LoginRefusal Call>RequestPolicy
clients.protocols > clients.discovery.protocols: Served>EtcdProtocolSupport
clients.redirects: cleaned>format_location FOLLOWED>FOLLOWED_STATUSES OTHERS>UNSAFE_STATUSES NO_OTHERS>NO_ALIASES
  NO_LOCATION>NO_LOCATION_TEXT
clients.stopping > clients.leader_requests: LETS_GO_WITHIN_S>CANCEL_TIMEOUT_S GRACE_S>STOP_GRACE_S
clients.tls: MACHINE_CAS>DEFAULT_TLS_OPTIONS wants_certificate>requires_client_certificate
  tls_failure>describe_tls_failure
clients.transports > clients.exchange
cluster.attribution > cluster.election_analysis.meter: SLACK_S>POLL_TOLERANCE_S
cluster.caught_up: Behind>LaggingNode CatchUp>CatchUpTracker awaited>nodes_to_wait_for
  DOWN_FOR_GOOD_S>GIVE_UP_AFTER_DOWN_S
cluster.downtime.gaps: Drained>WriteActivity SETTLE_S>LATE_REPORT_WAIT_S
cluster.downtime.outage_bounds: CLIENT_S>EDGE_MARGIN_S SLOW_WAITS>SLOW_WRITE_FACTOR SLOW_S>SLOW_WRITE_S
  FIRST_WRITES_S>SLOW_FIRST_WRITE_S Beginning>GapStart Bounds>DowntimeEstimate
cluster.downtime.ack_history: Gap>cluster.downtime.outages.Gap
cluster.downtime.usual_gap: LEAST_WINDOW_S>MIN_WINDOW_S USUAL_GAPS>USUAL_GAP_FACTOR
cluster.downtime.usual_wait > cluster.downtime.outage_bounds: UsualWait>UsualLatency
cluster.election_cause > cluster.election_analysis.cause: Answers>RecentResponses AnswerLog>ResponseLog
  Evidence>ElectionEvidence Judgement>CauseDiagnosis judge>diagnose_cause ANSWERS_KEPT_S>RESPONSE_HISTORY_S
  transfer_evidence>cluster.election_analysis.transfer.transfer_evidence
  MAX_TRANSFER_S>cluster.election_analysis.transfer.MAX_TRANSFER_S GONE_S>GONE_AFTER_SILENCE_S
  TOO_LATE_S>MIN_SILENCE_BEFORE_CAMPAIGN_S CUT_OFF_S>PARTITIONED_AFTER_S
cluster.election_meter > cluster.election_analysis.meter
cluster.faults > faults
cluster.health.progress > cluster.health.reports: RATE_OVER_S>MIN_COMMIT_RATE_PERIOD_S
cluster.health.rules: blind_spots>unobserved_findings
cluster.leadership: ELECTED_S>MAX_ELECTION_TO_SERVING_S ClusterRecord>LeaderTracker
cluster.light_transport > clients.light_transport
cluster.member_changes: changes>membership_changes
cluster.metrics.history: KEPT>MAX_SPANS_PER_NODE
cluster.node_logs: LogLine>NodeLogLine
cluster.observer > observer
cluster.open_election > cluster.election_analysis.open_election: Step>ElectionStep
cluster.polling: HANDSHAKES>MAX_HANDSHAKE_ROUND_TRIPS IDENTIFY_EVERY_S>MIN_LOGIN_INTERVAL_S Identify>LogIn
cluster.recovery: span_of>measuring_span_s back_at>recovered_at BEFORE_S>BASELINE_S LEAST_BEFORE_S>MIN_BASELINE_S
  EXPECTED_WRITES>MIN_WRITES_PER_MEASUREMENT MOST_SPAN_S>MAX_MEASURING_SPAN_S
cluster.states: WELL_STATES>HEALTHY_STATES NO_ANSWER_STATES>NO_RESPONSE_STATES STATE_WORDS>STATE_TEXT
cluster.transfer > cluster.election_analysis.transfer: WITHIN_S>MAX_TRANSFER_S
cluster.unlisted_leader > cluster.leadership: witness>follower_of_unlisted_leader
cluster.watch_mode > cluster.polling_mode: WatchMode>PollingMode agrees>all_follow_leader
  DEFAULT_POLL_ALERT_S>DEFAULT_FAST_POLL_S PROBE_ALERT_S>FAST_PROBE_INTERVAL_S WELL_FOR_S>HEALTHY_BEFORE_NORMAL_MODE_S
  LATE_WRITE_TIMES>LATE_WRITE_P99_FACTOR DEADLINE_S>POLL_TIMEOUT_S WatchPace>MonitoringIntervals WatchUse>MonitoringLoad
cluster.watched > cluster.watch_summary: Watched>WatchSummary
core.child_process.inside: keep_output_for_messages>reserve_stdout_for_messages
core.child_process.pipes: line_of>encode_message MessageCutter>MessageDecoder CHUNK>READ_CHUNK_BYTES
  incoming>receive_all
core.child_process.start: environment>child_environment LEFT_OUT>EXCLUDED_ENV_PREFIXES KILLED_WITHIN_S>KILL_TIMEOUT_S
core.cores > core.machine.cores
core.disk > core.machine.disk
core.errors: EXIT_UNEXPLAINED_READ>EXIT_NOT_LINEARIZABLE EXIT_UNJUDGED>EXIT_INCONCLUSIVE EXIT_LEFT>EXIT_DATA_LEFT_BEHIND
  EXIT_LOST>EXIT_DATA_LOSS EXIT_WORKERS>EXIT_WORKER_FAILED EXIT_WORSE>EXIT_REGRESSION EXIT_UNWRITTEN>EXIT_SAVE_FAILED
core.file_systems > core.machine.file_systems
core.glyphs > core.text.glyphs
core.lacking > core.machine.local_limits: Lack>LocalLimit lacking>local_limit_of chain>error_chain
  check_threads>check_can_start_threads reason_of>exit_reason_of
core.local_limits > core.machine.local_limits
core.log_lines > core.text.log_lines
core.paths: settle_home>ensure_home needed_folder>writable_folder_or_fallback APP>APP_NAME
core.percentiles: is_greatest>percentile_is_max nearest_ranks>histogram_percentiles Percentiles>ShownPercentiles
core.plural > core.text.plural
core.processes > core.machine.processes
core.saved_text > core.text.encoding: decoded>decode_text
core.signals: heeded>unignored_exit_signals stand>install_exit_handlers handled>handle_exit_signals
  end_soon>schedule_forced_exit end>exit_program ENDING>EXIT_SIGNALS LEAVES_WITHIN_S>FORCED_EXIT_DELAY_S
core.signs > core.text.glyphs: in_ascii>to_ascii ASCII>ASCII_TABLE CONSOLE>CONSOLE_TABLE
core.streams: write_what_can_not_be_encoded>install_encoding_fallbacks check_can_show>check_terminal_supports_tui
  IN_ASCII>ASCII_ERROR_HANDLER CONSOLE>CONSOLE_ENCODING
core.text_encoding > core.text.encoding
demo.allocator > demo.raft.heap_trimmer: TRIM_EVERY_S>MIN_TRIM_INTERVAL_S
demo.answers > demo.server.responses: Answer>AsgiResponse Listing>StreamedList problem>problem_details
  invalid>validation_failed ok>json_response empty>empty_response metrics>metrics_response
demo.api > demo.server.api: application>Api ENTRY_NOT_REPLICATED>ENTRY_NOT_REPLICATED_TEXT
  NAMESPACE_NOT_REPLICATED>NAMESPACE_NOT_REPLICATED_TEXT
demo.body > demo.server.body: Shape>BodySchema Errors>ErrorsByField ENTRY>ENTRY_SCHEMA NAMESPACE>NAMESPACE_SCHEMA
  JSON_TYPE>JSON_CONTENT_TYPE read>parse_fields
demo.datafolder > launch.data_folder: sweep>remove_abandoned_folders remove_unused>remove_folder_if_unused
demo.disk > core.machine.disk: open_plain>open_regular_file read_plain>read_regular_file
demo.dotnet > demo.server.dotnet: written_time>format_time stored_time>format_time_ms location>redirect_location
demo.ending > launch.node_processes: why_ended>exit_reason word_for>short_exit_reason way_on>recovery_advice
  LOG>LOG_FILE
demo.etcd > launch.etcd: LONGEST_TIMEOUT_MS>MAX_ELECTION_TIMEOUT_MS HEARTBEATS>HEARTBEATS_PER_ELECTION_TIMEOUT
  KEPT_HISTORY>COMPACTION_RETENTION
demo.etcd_node > launch.node_program
demo.foreground: READY_S>READY_TIMEOUT_S LOOK_EVERY_S>EXIT_POLL_INTERVAL_S
demo.format_1 > demo.storage.format_1
demo.heartbeats > demo.raft.heartbeats: MOST_ROUNDS>MAX_PENDING_ROUNDS ROUND>ROUND_FIELD
demo.impairment > demo.raft.impairment: MOST_LATE>MAX_DELAYED_MESSAGES Send>SendFunction
demo.journal > demo.storage.journal: JOURNAL>JOURNAL_FILE META>META_FILE
demo.journal_file > demo.storage.journal_file: mark_of>encode_mark Mark>EndMark record>encode_record
  Contents>JournalContents new_head>encode_file_header HEAD_BYTES>FILE_HEADER_BYTES
demo.leading > demo.raft.replication: Leading>Replicator COMMIT_NOTICE_S>COMMIT_NOTICE_DELAY_S
demo.lean_imports > demo.node: leave_out>block_unused_imports
demo.links > demo.raft.links: RETRY_S>RECONNECT_INTERVAL_S
demo.log_entries > demo.storage.log_entries: encoded>encode_msgpack
demo.log_matching > demo.raft.log_matching: Outcome>MatchResult heartbeat>as_heartbeat next_index>next_index_response
demo.meta > demo.storage.meta
demo.metrics > demo.raft.metrics: NodeMetrics>RaftMetrics
demo.pending_writes > demo.raft.pending_writes: Done>CommitCallback
demo.ports > launch.ports: choose>choose_ports taken>port_taken_error
demo.prevote > demo.raft.prevote: ASK_AGAIN_S>RETRY_INTERVAL_S
demo.processes > launch: Node>launch.node_process.NodeProcess Processes>launch.node_processes.ProcessCluster
demo.processes.etcd_links > launch.links.relayed_links: EtcdLinks>RelayedLinks Links>RelayedLinks
demo.processes.etcd_node > launch.node_program
demo.processes.supervisor > demo.supervisor
demo.pysyncobj_hacks > demo.raft.pysyncobj_hacks: use>install_storage
demo.raft: RaftNode>demo.raft.node.RaftNode log>demo.raft.node.log HEARTBEAT_S>demo.raft.node.DEFAULT_HEARTBEAT_S
  MESSAGE_BYTES>demo.raft.node.BATCH_BYTES JOURNAL_BYTES>demo.raft.node.COMPACT_AT_JOURNAL_BYTES
  STALL_S>demo.raft.node.STALL_THRESHOLD_S
demo.raft_model > demo.raft.values: GapError>LogGapError RaftSettings>demo.node_contract.NodeOptions
demo.reads > demo.raft.read_barrier
demo.remover > launch.remover: TRIES>MAX_ATTEMPTS EVERY_S>RETRY_INTERVAL_S
demo.resource > demo.server.resource: Call>AsgiRequest BODY_LIMIT>MAX_BODY_BYTES KEYS>API_KEYS
demo.server: run>demo.server.runner.run log>demo.server.runner.log BACKLOG>demo.server.runner.LISTEN_BACKLOG
  KEEP_ALIVE_S>demo.server.runner.KEEP_ALIVE_S FOLDER_WAIT_S>demo.server.runner.FOLDER_WAIT_S
demo.snapshot > demo.storage.snapshot: slices>row_slices PART_BYTES>TRANSFER_CHUNK_BYTES RETRY_S>RETRY_INTERVAL_S
  Part>SnapshotChunk
demo.snapshot_file > demo.storage.snapshot_file: Writer>SnapshotWriter Reader>SnapshotReader Head>SnapshotHeader
demo.storage: Storage>demo.storage.startup.Storage open_storage>demo.storage.startup.open_storage
  align_journal>demo.storage.startup.align_journal SNAPSHOT>demo.storage.startup.SNAPSHOT_FILE
demo.storage.disk > core.machine.disk
demo.store > demo.storage.store: Namespace>StoredNamespace Entry>StoredEntry
demo.terms > demo.raft.log_matching: newer>newer_term_response hopeless_candidate>step_down_message
demo.upgrade > demo.storage.upgrade
docs.search: Section>ManualSection
faults.control: LINKS_ARE_OTHERS>faults.external_nodes.LINK_FAULTS_DEMO_ONLY_TEXT
faults.fault_log: early_return>external_undo
faults.guard: StillStands>UndoFailed SECRETS>SECRET_VARIABLES MODULE>GUARD_MODULE ENDS_WITHIN_S>EXIT_TIMEOUT_S
faults.guard_process: LIMIT_S>COMMAND_TIMEOUT_S LAST_LIMIT_S>COMMAND_TIMEOUT_AT_EXIT_S LAST_TRIES>UNDO_ATTEMPTS_AT_EXIT
faults.lifecycle: Change>FaultTransition Limits>FaultTimeLimits
faults.local_process: shown_command>format_command hidden_secrets>redact_secrets listening>listening_sockets
  accepts>accepts_connections plain_ip>strip_ipv4_mapped_prefix WILDCARDS>WILDCARD_ADDRESSES Listener>ListeningProcess
faults.node_return > faults.node_recovery: NodeReturn>NodeRecovery
faults.quorum: unavailable>unavailable_endpoints
faults.report: failed_to_return>failed_to_recover CHECK>FAULTS_CHECK_NAME Remedy>RecoveryAdvice
  NOT_INJECTED>NOT_INJECTED_LABEL
faults.return_meter > faults.recovery_timer: ReturnMeter>RecoveryTimer AFTER_S>ATTRIBUTION_WINDOW_S
  LASTING_S>DIP_GRACE_S
faults.shutdown: shutdown_of>track_shutdown EXIT_WITHIN_S>EXIT_TIMEOUT_S
faults.throughput_dip > faults.recovery_timer: LEAST_DEVIATIONS>MIN_STANDARD_DEVIATIONS Dip>ThroughputDip
faults.users_nodes > faults.external_nodes: UsersNodes>ExternalNodes PREPARED_S>PROCESS_LOOKUP_VALID_S
headless: PLAIN_EVERY_S>PLAIN_PROGRESS_INTERVAL_S TOPIC_WORDS>TOPIC_PREFIXES UNITS>PROGRESS_UNITS WARMING>WARMUP_LABEL
  Work>SessionTask JsonLines>JsonLinesPrinter WarningsOnly>WarningsOnlyPrinter
history.finding: Status>FindingStatus
history.jepsen: lines_of>jepsen_lines MOST_LINES>MAX_LINES MOST_BYTES>MAX_BYTES MOST_LINE_BYTES>MAX_LINE_BYTES
  FUNCTIONS>JEPSEN_FUNCTION_BY_KIND
history.linearizability: MOST_STEPS>MAX_STEPS
history.log: MOST_SAVED>MAX_SAVED_OPERATIONS
history.register: history_of>register_history GARBAGE>INVALID_VALUE apply>apply_to_register
history.spill > history.log: Spilled>SpilledBlock
history.statement: StatementKind>wording.finding_text.StatementKind
history.stream_records: announcement>client_count_marker is_announcement>is_client_count_marker
launch.link_faults > launch.links.link_faults
launch.link_states > launch.links.link_states
launch.relay > launch.links.relay: socket_name>launch.etcd.socket_name
  MAX_BUFFERED_BYTES>launch.links.relayed_connection.MAX_BUFFERED_BYTES
launch.relayed_connection > launch.links.relayed_connection
launch.relayed_links > launch.links.relayed_links
launch.socks > launch.links.socks
load.calls > load.operations.mix: Asked>PreparedRequest call_makers>request_factories mixed>weighted_mix
  NextCall>RequestFactory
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
load.histogram > load.metrics.histogram: slots_of>decode_buckets DIGITS>SIGNIFICANT_DIGITS
load.http_client > load.transport.http_client: AnswerTooLarge>ResponseTooLarge Answer>RawResponse Client>Http1Client
  HEADER_BYTES>MAX_HEADER_BYTES
load.key_calls > load.operations.key_requests: KeyCalls>KeyRequests
load.locust_csv > load.locust_support.locust_csv
load.locust_hacks > load.locust_support.locust_hacks: sockets>replaced_sockets
load.locust_logs > load.locust_support.locust_setup
load.locust_setup > load.locust_support.locust_setup: prepare>prepare_locust
load.locustfiles.protocol: Remark>RemarkReport
load.open_files: allow>raise_open_file_limit RESERVE>RESERVED_FILES
load.payloads > load.operations.reads_and_writes: maker_of>payload_factory Make>PayloadFactory
load.recorder > load.metrics.recorder
load.response > load.transport.locust_response: Response>LocustResponse
load.routing: NO_RESPONSE>NO_RESPONSE_CAUSES
load.run: GRACE_S>STOP_GRACE_S
load.run_model: Opening>OpeningSeconds Uncorrected>UncorrectedLatencies CAUSE_WORDS>CAUSE_TEXT OWN_CAUSES>LOCAL_CAUSES
load.saturation > load.metrics.saturation: Limit>GeneratorLimit waited>engine_cpu_wait over_limit>exceeded_limit
  BoundRule>GeneratorBoundDetector LASTS_S>MIN_DURATION_S FULL_MACHINE>FULL_MACHINE_CPU HALF_IDLE>HALF_IDLE_MACHINE_CPU
  MUCH_WAITING>HIGH_CPU_WAIT
load.schedule: senders_for>default_open_loop_users MOST_SENDERS>MAX_DEFAULT_USERS UNDER_WAY_S>BACKLOG_GRACE_S
load.second > load.metrics.second_counts: add_up>add_counts MOST_REQUESTS>MAX_REQUESTS_PER_SECOND MOST_NODES>MAX_NODES
  LONGEST_TEXT>MAX_TEXT_LENGTH Users>UserCount Moment>Timestamp Span>Seconds Shares>WorkerTimeShares Failure>FailureKey
load.stalls > load.metrics.stalls: HIT_S>STALL_THRESHOLD_S
load.timer: TimerFile>TimerfdTimer LoopTimer>GeventTimer
load.totals > load.metrics.totals: OPENING_SHARE>MAX_OPENING_SHARE
load.undisturbed > load.gil_tuning: undisturbed>tuned_gil_and_gc
load.workers.clock_offset: anchor>clock_anchor
load.workers.envelope > load.workers.protocol.envelope: NoMessage>InvalidMessage from_worker>decode_from_worker
  from_master>decode_from_master MOST_FROM_WORKER>MAX_WORKER_MESSAGE_BYTES MOST_FROM_MASTER>MAX_MASTER_MESSAGE_BYTES
load.workers.gate > load.workers.protocol.gate: on_the_wire>min_wire_bytes Connection>GatedConnection
  HANDSHAKE_S>HANDSHAKE_TIMEOUT_S MOST_HELD>MAX_BUFFERED_BYTES MOST_IN_HANDSHAKE>MAX_HANDSHAKE_BYTES
  ENDLESS>ENDLESS_MESSAGE_TEXT CHUNK>CHUNK_BYTES LOOKS_S>STUCK_TIMEOUT_S
load.workers.intake > load.workers.master_side.intake
load.workers.launcher > load.workers.master_side.launcher: MODULE>WORKER_MODULE CONNECT_S>CONNECT_TIMEOUT_S
  END_S>EXIT_TIMEOUT_S
load.workers.listeners > load.workers.protocol.listeners: private_pair>private_socket_pair
load.workers.locust_master > load.workers.master_side.locust_master: listen>start_master_runner
  in_order_of_users>in_dispatch_order MessageTaker>load.workers.master_side.intake.Intake
load.workers.locust_worker: MASTER_SILENT_S>MASTER_TIMEOUT_S
load.workers.master > load.workers.master_side.master: waited>wait_until START_S>START_TIMEOUT_S WATCH_S>CHECK_EVERY_S
  LATE_S>WORKER_LATE_AFTER_S
load.workers.master_run > load.workers.master_side.master_run: PREPARE_S>PREPARE_TIMEOUT_S
  REPORT_S>FINAL_REPORT_TIMEOUT_S STOP_S>STOP_USERS_TIMEOUT_S
load.workers.merge > load.workers.master_side.merge: WAIT_S>LATE_WORKER_WAIT_S
load.workers.merged_seconds > load.workers.master_side.merge: MergedSeconds>SampleEmitter
load.workers.messages > load.workers.protocol.messages: plain>sanitize_text Kind>MessageKind identity>version_info
  version_words>format_version ClockAsked>ClockRequest Drained>WorkerDrained ClockAnswer>ClockResponse
  MOST_WRITES>MAX_WRITES_PER_REPORT OfRun>RunMessage from_worker>decode_from_worker from_master>decode_from_master
load.workers.plan: LeftAtOnceError>WorkerInterruptedError WorkerOptions>WorkerConfig
load.workers.plausible > load.workers.protocol.plausibility: ReportsOfWorker>WorkerReportChecker
  CLOCKS_S>MAX_CLOCK_ERROR_S
load.workers.sockets > load.workers.protocol.sockets: MOST_STRANGERS>MAX_UNJOINED_CONNECTIONS
  MOST_HELD_OF_STRANGERS>MAX_UNJOINED_BYTES
load.workers.trust > load.workers.locust_worker: untrusted>first_certificate_error
load.workers.worker: work>serve_master REPORT_S>STATS_REPORT_EVERY_S
load.workers.worker_record > load.workers.master_side.worker_record: MasterOfIntake>MasterInterface
load.workers.worker_run: FLUSH_S>FLUSH_EVERY_S LEAST_FLUSH_S>MIN_FLUSH_DELAY_S PULSE_S>STATUS_REPORT_EVERY_S
observer.client: MODULE>OBSERVER_MODULE UP_WITHIN_S>START_TIMEOUT_S PROBE_STOPS_WITHIN_S>PROBE_STOP_TIMEOUT_S
  REGISTERS_STOP_WITHIN_S>REGISTERS_STOP_TIMEOUT_S ENDS_WITHIN_S>EXIT_TIMEOUT_S RESTART_S>MIN_RESTART_INTERVAL_S
observer.member_tracker: MemberWatch>MemberTracker EVERY_S>MIN_READ_INTERVAL_S EVERY_POLLS>MIN_POLLS_PER_READ
  UNREADABLE_EVERY_S>UNREADABLE_LIST_RETRY_S
observer.messages: BookWrites>SetWriteLogging BeAlert>PollFaster WatchReturn>TrackRecovery
  ReturnEnded>EndRecoveryTracking Polling>PollingStarted
observer.process: Watch>ObserverService live>serve
observer.registers: ReportedRegisters>RegisterWorkloads RETURN_WRITES_PER_S>RECOVERY_WRITES_PER_S
observer.reports: ReportedWrites>ProbeWriteReporter CALM_REPORT_WITHIN_S>QUIET_REPORT_WITHIN_S
  ACKNOWLEDGED_LATELY_S>MAX_ACKNOWLEDGEMENT_AGE_S LATELY>LATENCY_SAMPLE_COUNT
observer.scraper: CALM_S>SLOW_INTERVAL_S ALERT_S>FAST_INTERVAL_S WITHOUT_METRICS_S>NO_METRICS_INTERVAL_S
observer.stream_messages: MODULE>STREAM_PROCESS_MODULE
presentation.building.tiles: SummaryTile>presentation.page.Tile
presentation.commands.run_table: RunRow>RunCells
presentation.graphs.time_charts: evidence_chart>presentation.html.evidence.evidence_chart
results.account > results.timeline.run_timeline: Account>RunTimeline led_at>elected_at Kind>IncidentKind
  Happening>Incident account_of>results.timeline.incidents.incidents_of
  member_happenings>results.timeline.incidents.membership_incidents
  happenings>results.timeline.incidents.cluster_incidents
  incidents_of>results.timeline.incidents.incidents_of
  membership_incidents>results.timeline.incidents.membership_incidents
  cluster_incidents>results.timeline.incidents.cluster_incidents
  fault_words>fault_text cause_words>election_cause_text election_words>election_text stuck_words>stalled_writes_text
  outage_words>outage_text return_words>recovery_text steps_words>recovery_steps_text cost_words>recovery_impact_text
  Name>NodeNamer outages_by_elections>outages_from_elections
results.capacity: BACK_OFF>MAX_SHARE_OF_ELECTION_RATE
results.cluster_events > results.timeline.cluster_events: SlicedSecond>results.seconds_bucket.SlicedSecond
results.comparison.commands > presentation.commands.compare:
  comparison_document>results.comparison.documents.comparison_document
results.comparison.comparability: remarks>minor_differences differences>blocking_differences
results.comparison.document > results.comparison.documents
results.comparison.experiment_model: FILE_NAME>storage.files.experiment_json.FILE_NAME
  read_experiment>storage.files.experiment_json.read_experiment DifferenceKind>SideDifferenceKind
results.comparison.judging > results.comparison.metrics: judged>compare_metrics
results.comparison.metrics: LEAST>results.metrics.MIN_CHANGE LEAST_OF_TAIL>results.metrics.MIN_TAIL_CHANGE
  LEAST_OF_FAILURES>results.metrics.MIN_FAILURE_CHANGE LESSER>SECONDARY_WEIGHT FAILED>FAILURE_RATE
  OF_ALL>OVERALL_LATENCIES OF_READS>READ_LATENCIES OF_WRITES>WRITE_LATENCIES ELECTIONS>ELECTION_METRICS
  STALL>CLIENT_STALL Figures>MetricValues run_sample>latest_run_sample
results.comparison.model: Verdict>ComparisonVerdict Unit>ComparisonUnit Method>SignificanceTest Metric>ComparedMetric
results.comparison.table > results.comparison.text: NOT_COMPARABLE>NOT_COMPARABLE_WARNING
  paragraph>presentation.renderers.plain_text.paragraph
results.comparison.words > results.comparison.text: figure>format_value change_words>change_text
  interval_words>interval_text side_words>side_text worse_words>worse_metrics_text UNIT_WORDS>DISPLAY_UNITS ABOUT>LEGEND
  summary>summary_line
results.contents > presentation.commands.results_only: Loaded>FolderResults
results.election_causes > cluster.elections
results.files > storage.files
results.files.election_files > storage.files.election_files: write_verdict>write_verification
results.files.environment > storage.files.environment: circumstances>environment_document versions>software_versions
results.files.event_lines > storage.files.event_lines: EventLine>RawEventLine Header>EventLogHeader
  FORMAT>FORMAT_VERSION GZIP>GZIP_WBITS MOST_FILE_BYTES>MAX_FILE_BYTES MOST_PLAIN_BYTES>MAX_UNPACKED_BYTES
  MOST_LINE_BYTES>MAX_LINE_BYTES LATEST>MAX_EVENT_TIME
results.files.experiment_file > results.comparison.experiment_model
results.files.formats > storage.files.formats: is_other_document>is_wrong_schema_error DAMAGE>INVALID_DOCUMENT_ERRORS
  copied_fields>storage.files.json_fields.copied_fields
results.files.history_file > storage.files.history_file: truncation>truncation_finding HISTORY>HISTORY_FILE_NAME
  CHECK>HISTORY_CHECK
results.files.locust_stats > storage.files.locust_stats: SUFFIX>STATS_FILE_SUFFIX
results.files.metrics_json > storage.files.scenario_json
results.files.output_folder > storage.files.output_folder: keep_rights>copy_permissions partial_of>partial_path_of
  sync_file>fsync_file
results.files.reads_files > storage.files.election_files
results.files.return_files > storage.files.election_files: return_document>recovery_document
  return_fields>recovery_fields write_returns>write_recoveries
results.files.series_files > storage.files.series_files: ENDINGS>SERIES_SUFFIXES
results.files.timeline_csv > storage.files.timeline_csv: window_mark>downtime_mark
  fault_mark>results.timeline.run_timeline.fault_text rate_mark>results.timeline.run_timeline.rate_change_text
  bound_mark>results.timeline.run_timeline.generator_bound_text
results.files.timeline_rows > storage.files.timeline_rows: MOST_ROWS>MAX_ROWS
results.findings: Ended>AnyResult
results.formatting: sensible>three_digits short_node>node_display_name wrapped>wrap_for_terminal
  asked>format_target_rate NOTHING>UNKNOWN_TEXT hundredths>two_decimals
results.graphs > presentation.graphs
results.graphs.model > presentation.graphs.graph: Unit>AxisUnit
results.graphs.of_capacity > presentation.graphs.of_series
results.graphs.of_series > presentation.graphs.of_series: value_label>step_tick_label
results.graphs.of_streams > presentation.graphs.over_time: StreamView>StreamGraphDefinition WATCHES>WATCH_GRAPH
  LEASES>LEASE_GRAPH
results.graphs.over_time > presentation.graphs.over_time: MOST_APART_S>MAX_GAP_S Seconds>TimedSample
  points_of>sample_points
results.graphs.ticks > presentation.graphs.graph
results.headline > presentation.building.headline: TONES>TONE_BY_STATE
  overall_verdict>results.comparison.text.overall_verdict
results.late_phantoms > results.reasons.late_phantoms: late_words>wording.verdicts.late_phantoms_text
  late_phantoms_text>wording.verdicts.late_phantoms_text step_stem>session.running.series.step_file_stem
  step_file_stem>session.running.series.step_file_stem
results.manifest: FILE_NAME>storage.runs.manifest_file.FILE_NAME
  write_manifest>storage.runs.manifest_file.write_manifest read_manifest>storage.runs.manifest_file.read_manifest
  manifest_from>storage.runs.manifest_file.manifest_from
results.model: Series>RunSeries ThresholdResult>ThresholdOutcome
  CommandRun>results.disruptions.CommandRun downtime_events>results.disruptions.downtime_events
results.offline > presentation.commands
results.offline.commands > presentation.commands.check
results.offline.saved_run > storage.saved_checks
results.overview > presentation.building
results.overview.building > presentation.building.run_pages: Overview>presentation.page.Headline
  scenarios_overview>scenarios_page drill_overview>drill_page series_overview>series_page
results.overview.layout > presentation.renderers.plain_text
results.overview.member_names > results.shown_names
results.overview.terminal_summary > presentation.renderers.plain_text
results.overview.warning_lines > presentation.building.remarks: WarningLine>presentation.page.Remark
results.previous_run > storage.previous_run: KeptRun>PreviousRun
results.printed_summary > presentation.printed_summary
results.reports > presentation.building
results.reports.building > presentation.building.saved: report_of>presentation.building.saved.saved_page
  build_report>saved_page
results.reports.chart_data > presentation.graphs.chart_data
results.reports.circumstances > presentation.building.conditions: part_of>section_of cluster_words>cluster_text
  how_measured>presentation.building.conditions.setup_tables limits_of>caveats_of nodes_of>node_urls
  run_setup_tables>setup_tables
results.reports.commands > presentation.commands.report: STDOUT>STDOUT_PATH
results.reports.comparison > presentation.building.comparisons: ComparisonReport>presentation.page.ResultPage
  comparison_report>comparison_page
results.reports.drawing > presentation.html.drawing: Picture>SvgChart picture>draw_graph lanes>draw_lanes
results.reports.evidence_picture > presentation.graphs.time_charts:
  evidence_picture>presentation.html.evidence.evidence_chart
results.reports.experiment > presentation.building.comparisons
results.reports.html > presentation.html.rendering: html>render_html Page>RunSection
results.reports.junit > presentation.renderers.junit: junit>render_junit
results.reports.markdown > presentation.renderers.markdown: MOST_BYTES>MAX_BYTES markdown>render_markdown
results.reports.model > storage.runs.run_data: Fact>presentation.page.Tile RunReport>presentation.page.ResultPage
  SummaryTile>presentation.page.Tile
results.reports.sources > presentation.commands.report_files: data_of>storage.runs.run_data.load_run_data
  load_run_data>storage.runs.run_data.load_run_data
results.reports.story > presentation.graphs.chart_data: Story>TimeChartData story_of>time_chart_data
  MOST_ROWS_DRAWN>MAX_ROWS_DRAWN
results.reports.svg > presentation.html.svg: QUIET>GRID_COLOUR number>format_coordinate clock>format_elapsed
  path>path_data
results.reports.time_charts > presentation.graphs.time_charts
results.reports.time_pictures > presentation.graphs.time_charts: over_time>time_charts
  throughput>throughput_graph
results.reports.writing > presentation.commands.report_files: STEP_SUMMARY>STEP_SUMMARY_VARIABLE save>save_report_text
  append_summary>append_github_summary
results.results_only > presentation.commands.results_only
results.roles > results.timeline.roles: LeaderChange>LeadershipStart MOST_KEPT>MAX_RECORDS
results.statistics.curve: Line>LinearFit line_through>fit_line LEAST_POINTS>MIN_KNEE_POINTS LEAST_BEND>MIN_KNEE_DISTANCE
results.statistics.drill_rounds: figures_of>round_metrics restarted>restart_progress spread_rows>statistic_names_to_show
  SINCE_FAULT>TIMES_SINCE_FAULT LASTING>DURATION_METRICS BACK_STEPS>RECOVERY_STEPS
results.statistics.joint_test: Measured>MetricSamples can_differ>has_enough_runs chances_together>adjusted_p_values
results.statistics.noise: Difference>results.model.Change
results.statistics.opening > presentation.tables.result_notes: opening_matters>first_seconds_differ
  run_warnings>presentation.building.remarks.run_notes
results.statistics.repeats: added_verdicts>merge_verifications added_reads>merge_reads_verdicts typical>median_of
  MOST_BROKEN_KEYS>MAX_LISTED_VIOLATIONS VERDICT_COUNTS>VERIFICATION_COUNT_FIELDS runs_of>repetitions_of
  spreads>spread_by_metric
results.statistics.series_shape > results.statistics.curve: whole_points>usable_points typical_rps>median_rps
results.statistics.two_samples: t_probability>t_central_probability t_tails>t_two_sided_p
results.store > storage.runs
results.store.circumstances > storage.runs.process_info: Circumstances>RunEnvironment
  circumstances_here>collect_environment packages_of>without_python_and_platform
results.store.commands > presentation.commands.saved_runs
results.store.early_results > storage.runs.early_results: take_in>migrate_early_results
results.store.families > results.related_runs: distinct>without_copies Families>RelatedRuns
results.store.git > storage.runs.process_info
results.store.listing > presentation.commands.run_listing: shown>run_details_text shown_as_json>run_details_json
  kept_table>run_details_table FIGURES>METRIC_COLUMNS state_of>run_state_text
results.store.loader > storage.runs.loader: SampleRecorded>_ReportedSecond
results.store.manifest > results.manifest: Watch>MonitoringInfo Cluster>ClusterInfo Figures>ManifestMetrics
  corrected>fix_legacy_drill_reason Kind>RunKind
results.store.measured > results.manifest: judged>verdict_fields_of_result fields_of>verdict_fields
  measured>manifest_fields_of figures_of>scenario_run_metrics series_figures>series_run_metrics
results.store.related_runs > results.related_runs
results.store.run_folder > storage.runs.run_folder: RUNS>RUNS_FOLDER
results.store.run_store > storage.runs.run_store: read_judged>read_manifest_with_verdict is_under_way>is_in_progress
results.tables > presentation.tables
results.tables.drill_table > presentation.tables.drill_table: returns_table>recovery_table
results.tables.election_words > presentation.tables.election_text: term_words>term_change_text
results.tables.evidence > presentation.tables.finding_line:
  axis_lines>presentation.renderers.plain_text.evidence_chart_lines
results.tables.findings > presentation.tables.finding_line: GLYPHS>STATUS_GLYPHS
  evidence_chart_lines>presentation.renderers.plain_text.evidence_chart_lines
results.tables.health_tables > presentation.tables.health_tables: tolerance_text>failure_tolerance_text
  database_text>database_size_text seen_findings_table>findings_history_table findings_table>health_findings_table
results.tables.markdown > presentation.tables.table: escaped>presentation.renderers.markdown.escape_markdown
results.tables.model > presentation.tables.table: WIDTH>MAX_TABLE_WIDTH Pair>NameValueRow
  escape_markdown>presentation.renderers.markdown.escape_markdown
results.tables.operations > presentation.tables.run_tables
results.tables.peaks > presentation.tables.results_table: peak_lines>peak_throughput_lines
results.tables.rate_table > presentation.tables.series_table
results.tables.return_words > presentation.tables.result_notes: unserved_words>read_outage_text
results.tables.run_tables > presentation.tables.run_tables: figure>format_metric opening_table>warmup_comparison_table
  spread_table>repeat_statistics_table half_width>confidence_margin_text shares_table>requests_per_node_table
  generator_table>resource_usage_table run_table>run_overview_table nodes_table>node_requests_table
results.tables.sentences > presentation.tables.result_notes: reads_words>read_routing_text
  away_note>unfollowed_redirects_note opening_line>first_seconds_line change_words>change_text
  watch_line>monitoring_load_line READS_WORDS>READ_TARGET_LABELS MEASURE_WORDS>METRIC_LABELS
  nodes_notes>read_distribution_notes rate_note>target_rate_note unsent_note>unsent_requests_note
  unverified_note>unverified_writes_note payload_note>payload_kind_note
results.tables.series_table > presentation.tables.series_table: value_words>step_value_text
  verdict_of>results.series_text.series_headline_texts slope_words>results.series_text.slope_text
  noise_lines>results.series_text.insignificant_change_lines steps_table>metrics_by_step_table
  trials_table>capacity_trials_table series_headline_texts>results.series_text.series_headline_texts
  series_headline_metrics>results.series_text.series_headline_metrics slope_text>results.series_text.slope_text
  insignificant_change_lines>results.series_text.insignificant_change_lines
  highest_sustained_rate_summary>results.series_text.highest_sustained_rate_summary
results.thresholds.asked > results.thresholds.selection: asked_of>configured_thresholds for_watch>thresholds_for_watch
  chosen_of>planned_scenarios for_run>thresholds_for_run every_run>runnable_scenario_names check>validate_thresholds
results.thresholds.evaluation: stands>threshold_result judged>check_value final>check_against_result
  figure>threshold_value election_figure>election_value judged_again>recheck_verification worst>merge_worst_results
  Requests>RequestStatistics aggregated>aggregate
results.thresholds.grammar: LONGEST_WINDOW_S>MAX_WINDOW_S FOR_ALL>ALL_SCENARIOS is_scenario>is_built_in_scenario
results.thresholds.listing > results.thresholds.syntax_help: listing>help_text
results.thresholds.live: seconds_without_writes>downtime_durations SETTLES_S>SETTLING_TIME_S
results.thresholds.metrics: Of>RequestGroup kinds_of>operation_kinds_of CAUSES>ELECTION_CAUSES
  COUNTED_ANYWAY>ALWAYS_KNOWN_COUNTS BY_NAME>METRICS_BY_NAME Family>MetricFamily
results.thresholds.objective: MOST_BEHIND>MAX_BACKLOG_SHARE DEFAULT_LATENCY>DEFAULT_LATENCY_THRESHOLD
  applies>applies_to_trials DEFAULT_FAILURES>DEFAULT_FAILURE_THRESHOLD Objective>CapacityObjective
results.thresholds.stretch > results.thresholds.live: Stretch>RequestWindow SLACK_S>WINDOW_TOLERANCE_S
results.thresholds.words > results.thresholds.text: value_words>format_threshold_value present_words>current_value_text
  state_words>threshold_state_text failure_words>threshold_failure_text count_words>pass_fail_count_text
  GLYPHS>THRESHOLD_GLYPHS
results.track > results.timeline.roles
results.verdict: in_order>verdict_from_reasons CUT_OFF>ABORTED run_note>wording.verdicts.run_note
  not_steady_text>results.statistics.trend.not_steady_text
results.watch_words > results.monitoring_text: since>since_text pace_words>polling_text
  WEEK_S>MAX_AGE_FOR_WEEKDAY_NAME_S watch_headline>monitoring_headline_text
session.cpu_monitor > session.monitors.cpu_monitor
session.event_log.event_file: FLUSH_S>FLUSH_INTERVAL_S MEMBER_FLUSHES>FLUSHES_PER_GZIP_MEMBER
  MOST_WAITING>MAX_QUEUED_EVENTS
session.event_log.event_reader: EventLine>RawEventLine
session.event_log.recording: Sparse>WatchEventFilter AFTERMATH_S>RECORD_AFTER_END_S
  CALM_EVERY_S>UNCHANGED_READING_SAVE_INTERVAL_S EVENTS>EVENT_LOG_NAME
session.event_log.replay: REFUSED>REFUSAL_TEXT LONGEST_IDLE_S>MAX_EVENT_GAP_S
session.event_text: deferred_words>deferred_run_text refused_words>sweep_refusal_text line_of>log_line_of
  election_level>election_log_level
session.monitors.cluster_monitor: DRAIN_S>DRAIN_INTERVAL_S CALM_DRAIN_S>QUIET_RUN_DRAIN_INTERVAL_S
  GAUGE_S>UNCHANGED_VIEW_EMIT_INTERVAL_S ALERT_WITHIN_S>FAST_POLLING_WAIT_S LAG_S>LOOP_LAG_CHECK_INTERVAL_S
  CALM_LAG_S>QUIET_RUN_LOOP_LAG_CHECK_INTERVAL_S
session.monitors.cpu_monitor: GeneratorWatch>GeneratorMonitor LEAD_S>READ_AHEAD_S LEAST_WAIT_S>MIN_READING_INTERVAL_S
  CHILDREN_EVERY_S>CHILD_SEARCH_INTERVAL_S LEAST_SEARCH_S>MIN_NODE_SEARCH_INTERVAL_S
  MOST_SEARCH_S>MAX_NODE_SEARCH_INTERVAL_S PREPARE_S>SEARCH_TIMEOUT_S SCREEN_LAG_EVERY_S>MAX_TUI_SILENCE_S
session.monitors.election_strain: GIVEN_UP_S>METRICS_TIMEOUT_S ElectionStrain>ElectionOverloadExplainer
session.monitors.health_monitor: EVERY_S>EMIT_INTERVAL_S UNDER_LOAD_EVERY_S>UNDER_LOAD_EMIT_INTERVAL_S
session.monitors.read_check: SLOTS_PER_SECOND>READ_COUNT_SLOTS_PER_SECOND
  pace_of>session.cluster_access.monitored_cluster.request_rates_for_registers
  request_rates_for_registers>session.cluster_access.monitored_cluster.request_rates_for_registers
  EMIT_S>EMIT_INTERVAL_S QUIET_S>STALE_PERIOD_GAP_S
session.monitors.streams: planned_streams>planned_watchers_and_leases
session.monitors.threshold_watch > session.monitors.threshold_monitor: ThresholdWatch>ThresholdMonitor
session.patience > session.shutdown_deadline: Patience>ShutdownDeadline STALLED_S>STALL_TIMEOUT_S
  HURRIED_S>HURRIED_STALL_TIMEOUT_S LOOK_S>CHECK_INTERVAL_S
session.running.activities: Activities>ActivityRunner BY_PERSON>cluster.elections.BY_USER
session.running.canary > session.running.runs: INTERVAL_S>CANARY_INTERVAL_S
session.running.capacity_search: MOST_TRIALS>MAX_TRIALS MOST_ELECTIONS>MAX_TRIALS_WITH_ELECTION
  QUOTA_SHARE>MAX_FREE_QUOTA_SHARE LEAST_WARMUP_S>MIN_WARMUP_S IN_FLIGHT_S>MIN_SUSTAINABLE_LATENCY_S
  run_capacity>run_capacity_search DRAIN_REQUESTS>DRAIN_CHECK_REQUESTS DRAIN_INTERVAL_S>DRAIN_CHECK_INTERVAL_S
session.running.changes: put_back>reset_data
session.running.conclusion: conclude>verify_and_build_result
session.running.drill: ALL_UP_S>NODES_UP_TIMEOUT_S STALL_REPORTED_S>STALL_REPORT_WAIT_S LOAD_SETTLES_S>LOAD_STARTUP_S
  LoadedCluster>SessionDrillHost
session.running.drill_rounds: KEPT_LEADER_S>IMPAIRED_LINK_ELECTION_WAIT_S COST_LIMIT_S>RECOVERY_IMPACT_WAIT_S
  DOWN_S>ROLLING_RESTART_DOWN_S
session.running.drill_rules: limit_finding>downtime_limit_finding
  LEAST_RATE>MIN_WRITES_PER_S STEADY_SHARE>MAX_STEADY_RATE_DEVIATION
session.running.fault_conductor > session.running.fault_scheduler: faults_conducted>running_fault_schedule
  EXPECTED_S>FAST_POLLING_LEAD_S FaultConductor>FaultScheduler
  target_nodes_of_step>session.running.schedule.targets.target_nodes_of_step
  peer_of_step>session.running.schedule.targets.peer_of_step
session.running.fault_plan: schedule_words>schedule_text
session.running.rate_search > session.running.capacity_search
session.running.runs: Step>SeriesStep settings_here>effective_settings announce>announce_run under_way>as_current_run
  CALM_WITHIN_S>NORMAL_POLLING_TIMEOUT_S AFTERMATH_S>WRITE_STREAM_WAIT_S
session.running.series: EntriesInTheWayError>TooManyKeysError SeriesKeeper>SeriesSaver SWEEP_S>DEFAULT_SWEEP_RUN_S
  OFF_BY_LEAST>KEY_COUNT_TOLERANCE OFF_BY_SHARE>KEY_COUNT_TOLERANCE_SHARE TOO_MANY>MAX_KEY_COUNT_RATIO
  run_series>run_scenarios_in_turn
session.saving.amending > session.saving.late_writes
session.saving.late_writes: LEAVING_S>READ_TIMEOUT_ON_QUIT_S LateCheck>LateWriteCheck
session.saving.run_keeping > session.saving.run_saver: Keeps>SavingSession RunKeeping>RunSaver
session.saving.run_manifest > session.saving.run_saver: planned>manifest_fields_of_plan
session.saving.run_recorder: STOPS_WITHIN_S>session.saving.quota_guard.MAX_STOP_DELAY_S
  MAX_STOP_DELAY_S>session.saving.quota_guard.MAX_STOP_DELAY_S
session.session: IN_FLIGHT_S>STOP_ON_QUIT_WITHIN_S PROBE_ENDS_S>PROBE_STOP_TIMEOUT_ON_QUIT_S
  CLEAN_WITHIN_S>CLEANUP_TIMEOUT_S
session.target > session.cluster_access
session.target.connect_errors > session.cluster_access.connect_errors: ignored_variables>ignored_variables_hint
  LOGIN_WITHIN_S>LOGIN_TIMEOUT_S refuse_unusable>reject_unusable_endpoints
session.target.connection > session.cluster_access.connection: Connection>ClusterConnection
  DEMO_READY_S>session.cluster_access.demo_start.DEMO_READY_TIMEOUT_S
  start_demo>session.cluster_access.demo_start.start_demo
  DEMO_LOOK_S>session.cluster_access.demo_start.DEMO_STOP_CHECK_INTERVAL_S
  MakeDemo>session.cluster_access.demo_start.MakeDemo
  ASK_TIMEOUT_S>session.cluster_access.monitored_cluster.CONTROL_TIMEOUT_S FIRST_POLLS_S>FIRST_POLLS_TIMEOUT_S
  MOST_PROBE_TIMEOUT_S>session.cluster_access.monitored_cluster.MAX_PROBE_TIMEOUT_S
session.target.connection_limit > session.cluster_access.connection_limit: RESERVED>RESERVED_CONNECTIONS
  STALL_S>LEADER_STALL_DURATION_S ASK_WITHIN_S>STATUS_TIMEOUT_S
session.target.dataset > session.cluster_access.dataset: SURE_S>MIN_ELAPSED_FOR_ESTIMATE_S Progress>ProgressReporter
session.target.existing_data > session.cluster_access.existing_data: MOST_KEYS>MAX_KEYS
session.target.identify > session.cluster_access.identify: secret_for>api_key_for ClusterFound>IdentifiedCluster
session.target.leftovers > workloads.data.removal: in_use>tiers_in_use_lines nothing_to_remove>nothing_to_remove_text
session.target.one_cluster > session.cluster_access.one_cluster: AGREE_WITHIN_TIMEOUTS>MAX_ELECTION_TIMEOUTS_TO_AGREE
session.watch.status: MIN_S>MIN_POLLING_S SETTLE_S>SLOW_MEMBER_WAIT_S
session.watch.unlisted > session.watch.unlisted_members: EVERY_S>LIVENESS_CHECK_INTERVAL_S
session.watch.watch_lines: lines_of>json_lines_of last_line>summary_json_line
session.workers: invitation>join_command_text open_bind>public_bind_warning REPORT_S>PROGRESS_INTERVAL_S
  SETTLE_S>WORKER_REPORT_WAIT_S WorkerWait>WorkerWaiter
settings: Resolved>ResolvedSettings check_keys>check_key_bindings Verify>VerifyMode
settings.client_variables > settings.sources.client_variables: variables_set>present_variable_names
settings.command_line: Parsed>ParsedCommandLine
settings.demo_timing > settings.local_cluster.demo_timing
settings.fault_injection > settings.faults.injection: can_relay_etcd>can_relay
settings.fault_kinds > settings.faults.kinds: drill_kind>fault_kind_of_drill amount_words>format_amount
  done_words>format_fault DONE>PAST_TENSE HURTING>ALL_FAULTS USUAL_DELAY_S>DEFAULT_DELAY_S USUAL_LOSS>DEFAULT_LOSS_SHARE
settings.fault_means > settings.faults.injection: Target>CommandTarget COMMANDED>FAULT_CMD_KINDS UNDOING>REQUIRED_UNDO
  FaultMeans>FaultInjectionMethods FLAGS>COMMAND_FLAGS node_command>parse_node_command fault_command>parse_fault_command
settings.fault_schedule > settings.faults.schedule: written>format_schedule NODE>NODE_TARGET_PREFIX MOST_STEPS>MAX_STEPS
  random_schedule>settings.faults.random_schedule.random_schedule LONGEST_DELAY_S>MAX_DELAY_S EXAMPLE>EXAMPLE_SCHEDULE
  check>settings.faults.schedule_check.check from_setting>parse_faults_option
  draw>tui.charts.rendering.drawing.draw
settings.help: BY_COMMAND>HELP_OVERRIDES
settings.launch_file > settings.local_cluster.launch_file
settings.launch_settings > settings.local_cluster.launch_settings
settings.options: Verify>VerifyMode
settings.options.load: TRIAL_S>settings.command_table.CAPACITY_TRIAL_S
  CAPACITY_TRIAL_S>settings.command_table.CAPACITY_TRIAL_S
settings.options.screen > settings.options.tui: ScreenOptions>TuiOptions
settings.options.watching > settings.options.monitoring
settings.origins > settings.sources.origins: Draft>SettingsDraft
settings.payload_kinds: KIND_WORDS>PAYLOAD_KIND_LABELS
settings.random_faults > settings.faults.random_schedule
settings.resolution: Resolved>ResolvedSettings check_keys>check_key_bindings
settings.scenarios: custom>scenario_from_workload ran_as>name_with_users SWEPT>SWEEP_SCENARIOS
  STREAM_PER_USER>WATCHER_OR_LEASE_PER_USER WORKLOAD_KEY>WORKLOAD_HOTKEY names>builtin_names suite>default_scenarios
  Reads>ReadRouting
settings.setting: WORDS>settings.command_table.ARGUMENT_USAGE MAKES_LOAD>settings.command_table.LOAD_COMMANDS
  WATCHES>settings.command_table.LOAD_OR_WATCH POLLS>settings.command_table.POLLING_COMMANDS
  READS_RUNS>settings.command_table.SAVED_RUN_COMMANDS MONITORING>settings.command_table.MONITORING_COMMANDS
  BENCH>settings.command_table.BENCH DEMO>settings.command_table.DEMO CLEAN>settings.command_table.CLEAN
  DRILL>settings.command_table.DRILL CAPACITY>settings.command_table.CAPACITY SWEEP>settings.command_table.SWEEP
  AB>settings.command_table.AB HUNT>settings.command_table.HUNT STATUS>settings.command_table.STATUS
  WATCH>settings.command_table.WATCH WORKER>settings.command_table.WORKER RUNS>settings.command_table.RUNS
  COMPARE>settings.command_table.COMPARE REPORT>settings.command_table.REPORT REPLAY>settings.command_table.REPLAY
  EXPORT>settings.command_table.EXPORT CHECK>settings.command_table.CHECK DOCS>settings.command_table.DOCS
  SUBCOMMANDS>settings.command_table.SUBCOMMANDS ARGUMENT_USAGE>settings.command_table.ARGUMENT_USAGE
  BENCH_ONLY>settings.command_table.BENCH_ONLY BENCH_OR_DRILL>settings.command_table.BENCH_OR_DRILL
  BENCH_OR_SWEEP>settings.command_table.BENCH_OR_SWEEP LOAD_COMMANDS>settings.command_table.LOAD_COMMANDS
  LOAD_OR_WATCH>settings.command_table.LOAD_OR_WATCH MONITORING_COMMANDS>settings.command_table.MONITORING_COMMANDS
  POLLING_COMMANDS>settings.command_table.POLLING_COMMANDS NEEDS_CLUSTER>settings.command_table.NEEDS_CLUSTER
  SAVED_RUN_COMMANDS>settings.command_table.SAVED_RUN_COMMANDS EVERY_COMMAND>settings.command_table.EVERY_COMMAND
settings.settings_file > settings.sources.settings_file
settings.shell_words > settings.local_cluster.shell_words
settings.sources: origins_of>settings.sources.precedence.origins_of Flags>settings.sources.precedence.Flags
settings.themes: chosen_last>last_chosen_theme remember>save_chosen_theme
settings.tiers: namesakes>case_collisions tier_and_rest>split_tier_prefix is_ours>is_benchmark_namespace
settings.values: MOST_STEPS>settings.values.numbers.MAX_SERIES_STEPS plain>replace_lookalikes shown>quote_input
  size_words>format_size tidy>normalise_input host_port>format_host_port server_name>parse_server_name
  terminal_size>parse_terminal_size integer>integer_parser per_second>rate_parser Verify>VerifyMode label>parse_label
  verify>parse_verify file>parse_file_path folder>parse_folder_path with_scheme>add_missing_url_schemes
  MAX_ENTRIES>MAX_SWEEP_KEYS ascending>ascending_list_parser number>parse_number payload>parse_payload_size
  rate>parse_rate rates>parse_rates probe>probe_interval_parser since>parse_past_time
settings.values.numbers: with_unit>split_unit size_words>format_size several>split_list MOST_STEPS>MAX_SERIES_STEPS
  integer>integer_parser per_second>rate_parser MAX_ENTRIES>MAX_SWEEP_KEYS number>parse_number rate>parse_rate
  rates>parse_rates payload>parse_payload_size ascending>ascending_list_parser
settings.values.places > settings.values.locations: server_name>parse_server_name terminal_size>parse_terminal_size
  host_port>format_host_port folder>parse_folder_path file>parse_file_path with_scheme>add_missing_url_schemes
settings.values.times: probe>probe_interval_parser since>parse_past_time
settings.values.typed > settings.values.input_text: plain>replace_lookalikes shown>quote_input named>describe_character
  tidy>normalise_input THIN_BLANKS>THIN_SPACES
settings.values.words > settings.values.strings: label>parse_label verify>parse_verify Verify>VerifyMode
settings.volume: largest>peak_volume MOST_BYTES>MAX_UNCONFIRMED_BYTES Volume>SeedVolume
settings.worker_token: of_this_program>default_token generate_token>default_token LEAST_BYTES>MIN_BYTES
  VARIABLE>TOKEN_VARIABLE
settings.workload: MAX_LISTED_VALUE>MAX_LISTED_VALUE_BYTES MIN_UNIQUE_VALUE>MIN_UNIQUE_VALUE_BYTES
settings.workload_file: FIELDS>PARSER_BY_FIELD
systems.confman > systems.builtin.confman
systems.confman_metrics > systems.builtin.confman_metrics
systems.consul > systems.builtin.consul
systems.consul_health > systems.builtin.consul_health
systems.etcd > systems.builtin.etcd
systems.etcd_health > systems.builtin.etcd_health
systems.etcd_messages > systems.builtin.etcd_messages
systems.launch: is_secret_name>core.text.secret_forms.is_secret_name
systems.members: Member>RaftMember
systems.plugin_system > systems.plugins.adapter: failure_text>systems.plugins.guard.failure_text
  request_of>systems.plugins.guard.request_of
systems.replicas > systems.interface
systems.streams.interface: Response>CallResponse
systems.vault > systems.builtin.vault
tui.actions.leaving > tui.actions.quitting: LeavingActions>QuitActions
tui.actions.view: picture_with_blanks>preserve_svg_spaces SCROLL>SCROLL_WINDOW_FRACTION
tui.app: dispatched>actions_by_command STEADY_S>MAX_STEADY_REDRAW_GAP_S Dispatched>ActionsByCommand
tui.base_app: LEAST_GAP_S>MIN_REDRAW_GAP_S TOGETHER_S>GRAPH_WAIT_S STYLES>STYLESHEET_DIR
tui.charts.axis: run_axis>whole_run_axis span_words>format_span clock_words>format_clock
  WHOLE_UP_TO_S>MAX_FIXED_AXIS_RUN_S GROWTH>AXIS_GROWTH_FACTOR SPANS>ZOOM_SPANS_S MARGIN>MARGIN_FRACTION
  OVERTIME_S>AXIS_GRACE_PERIOD_S
tui.charts.drawing > tui.charts.rendering.drawing: to_rows>ansi_to_rows
tui.charts.graphs: time_ticks>tui.charts.ticks.time_ticks
tui.charts.grid > tui.charts.lanes: stretches>adjacent_ranges
tui.charts.heartbeats > tui.charts.health
tui.charts.lanes: UNPROBED_GLYPH>NO_WRITES_SENT_GLYPH UNPROBED_TEXT>NO_WRITES_SENT_TEXT
tui.charts.latency_classes > tui.state.latency_buckets: LatencyClasses>LatencyBuckets together>sum_buckets
tui.charts.marks: keep_apart>resolve_label_overlaps
tui.charts.palette: MENDED_GLYPH>FAULT_UNDONE_GLYPH
tui.charts.plot_rows: title_row>tui.charts.legend.title_rows one_cell_each>tui.text.clean
  LINE_GLYPH>tui.charts.legend.LINE_GLYPH
tui.charts.reads_lane > tui.charts.lanes
tui.charts.renderer > tui.charts.rendering.renderer: NICE>NICE_INCREMENT
tui.charts.renderer_client > tui.charts.rendering.renderer_client: MODULE>RENDERER_MODULE Answer>OnDrawn
  RESTART_S>MIN_RESTART_GAP_S PATIENCE_S>RESPONSE_TIMEOUT_S
tui.charts.sizing: spec_of>picture_of LEFT>Y_AXIS_WIDTH LABELS_FROM>MIN_WIDTH_FOR_LINE_LABELS
tui.charts.spark > tui.widgets.cards
tui.charts.spec > tui.charts.rendering.spec: Mark>tui.charts.marks.MarkSpec MarkSpec>tui.charts.marks.MarkSpec
tui.charts.strips: Picture>StripCache
tui.charts.ticks: linear_top>linear_top_and_step
tui.charts.vitals > tui.charts.health: Vital>HealthMetric VITALS>HEALTH_METRICS VitalPlot>HealthMetricPlot
tui.colours: Look>ThemeStyles
tui.command_palette > tui.actions.dialogs: ActionProvider>CommandPaletteProvider
tui.election_card > tui.election_summary: seconds_of>election_duration_s text>election_summary_text cause>cause_label
  outcome>outcome_text bars>tui.election_bars.bars_on_common_scale
  bars_on_common_scale>tui.election_bars.bars_on_common_scale
tui.escape_codes > tui.terminal.escape_codes
tui.frame > tui.state.frame: ReplayMark>ReplayPosition
tui.history > tui.time_series
tui.history.health > tui.time_series.samples: RECENT>MAX_RECENT_ASSESSMENTS OLDER>MAX_OLD_ASSESSMENTS
  OLDER_EVERY_S>OLD_ASSESSMENT_INTERVAL_S
tui.history.history > tui.time_series.store: HEALTH_S>POLL_HISTORY_S
tui.history.moments > tui.time_series.store
tui.history.reads > tui.time_series.reads: ReadsSeen>ReadCounts MOST_STALE>MAX_STALE_READS
tui.interactive: JOIN_S>SESSION_JOIN_TIMEOUT_S HASTY_JOIN_S>SHORT_JOIN_TIMEOUT_S ABANDON_S>DEMO_SHUTDOWN_TIMEOUT_S
tui.kept_runs > tui.saved_runs
tui.kept_runs.asks > tui.saved_runs.prompts: removal>delete_confirmation MOST>MAX_LABEL_LENGTH
tui.kept_runs.comparison > tui.saved_runs.comparison: MOST_BARS>MAX_ELECTIONS_PER_SIDE
tui.kept_runs.course > tui.saved_runs.reading: Course>GraphData course>load_graph_data
tui.kept_runs.history_screen > tui.saved_runs.history_screen: Host>HistoryCallbacks
tui.kept_runs.keys > tui.saved_runs.keys: RUNS>RUN_HISTORY_KEYS hints>key_bar_hints
tui.kept_runs.listing > tui.saved_runs.listing: Mood>RunMarker verdict_mood>verdict_marker Column>RunColumn
  Order>SortOrder found>filter_rows about>details_line MARK_WIDTH>MARKER_COLUMN_WIDTH BY_TITLE>COLUMNS_BY_TITLE
tui.kept_runs.opened > tui.saved_runs.run_dialogs: Doing>SavedRunActions state_of>initial_ui_state
  OpenedDialog>SavedRunDialog OpenedDrill>SavedDrillDialog
  OpenedSeries>SavedSeriesDialog OpenedWatch>SavedWatchDialog title_of>dialog_title row_of>scenario_row_of
tui.kept_runs.reading > tui.saved_runs.reading: Listing>SavedRunList listing>list_runs opened>load_run
  compared>load_comparison report>save_report
tui.kept_runs.replaying > tui.actions.history: FILE>storage.runs.run_folder.EVENT_LOG_NAME command>replay_command
  replay>run_replay_process
tui.kept_runs.run_table > tui.saved_runs.run_table: mood_style>marker_style CHUNK>CHUNK_ROWS MARK>MARKED_GLYPH
tui.keys.availability: Circumstances>KeyContext why_not>why_unavailable why_no_reading>why_history_unavailable
  LEAST_NODES>MIN_DRILL_VOTERS NOT_ALLOWED>FAULTS_NOT_ALLOWED_TEXT CHANGING>LOAD_AND_FAULT_ACTIONS
  fault_kinds>applicable_faults
tui.keys.hints: start_keys>scenario_keys_text WhyNot>AvailabilityCheck label>key_bar_label hints>available_key_hints
tui.keys.keymap: SHARED>KEY_SHARING_ACTIONS
tui.keys.listing > tui.keys.table: listing>key_help_text
tui.keys.table: RUN>RUN_ACTION_PREFIX LIVE>DASHBOARD_KEYS GROUPS>KEY_BAR_GROUPS display>format_key BY_ID>ACTIONS_BY_ID
tui.layout: LEAST_WIDTH>MIN_WIDTH LEAST_HEIGHT>MIN_HEIGHT LEAST_LOG>MIN_LOG_ROWS LEAST_GRAPH>MIN_GRAPH_ROWS
  GOOD_GRAPH>PREFERRED_GRAPH_ROWS WIDE>SIDE_BY_SIDE_WIDTH CARD_WIDTH>FULL_CARD_WIDTH LINE_WIDTH>LINE_CARD_WIDTH
  CHIP_WIDTH>CHIP_CARD_WIDTH METRICS_WIDTH>CARD_METRICS_MIN_WIDTH Plan>LayoutPlan plan>plan_layout
tui.log > tui.state.event_log: deferred_words>deferred_run_message fault_words>fault_text MOST_LINES>MAX_LINES
  describe>log_line_for
tui.numbers: minutes>minutes_and_seconds asked>format_target_rate bar>progress_bar
tui.on_thread > core.event_loop: on_thread>in_daemon_thread
tui.replay.app: FEED_S>PLAYBACK_TICK_S LEAD_S>JUMP_LEAD_S SLACK_S>JUMP_SLACK_S ANNOUNCED_UP_TO>MAX_TOAST_SPEED
tui.replay.export: moments>frame_times MOST_FRAMES>MAX_FRAMES MOST_BYTES>MAX_BYTES CLOSE_STEP_S>NEAR_MARK_STEP_S
  BEFORE_S>NEAR_MARK_BEFORE_S AFTER_S>NEAR_MARK_AFTER_S GRAPHS_S>GRAPH_TIMEOUT_S record>render_asciicast
  DEFAULT_NAME>DEFAULT_FILE_NAME
tui.replay.keyframes: Picture>Keyframe Mark>Bookmark EVENTS_APART>MIN_EVENTS_APART MOST>MAX_KEYFRAMES
tui.replay.keys: STEP_S>SEEK_STEP_S REPLAY>REPLAY_KEYS
tui.replay.run: the_run>requested_run options_of>replay_options
tui.rows > tui.state.rows: LATEST_S>LIVE_HISTOGRAM_WINDOW_S DRILL>DRILL_SCENARIO
tui.run_fit > tui.state.window_fitter: RunFit>WindowFitter
tui.run_history > tui.saved_runs
tui.run_screen > tui.run_app: finish>run_and_report
tui.scenario_menu > tui.widgets.scenario_menu: other_runs>other_run_menu_entries
tui.screens.asks > tui.screens.forms: AskDialog>FormDialog
tui.screens.capacity > tui.screens.forms
tui.screens.dialog: Host>DialogHost
tui.screens.event_list: MOST_SHOWN>MAX_EVENTS
tui.screens.fault: FAULT_WORDS>FAULT_DESCRIPTIONS
tui.screens.help: BESIDE_WIDTH>TWO_COLUMN_WIDTH MEANING_INDENT>GLOSSARY_INDENT
tui.screens.overrides > tui.screens.forms
tui.screens.rounds: MOST_STRIPS>MAX_ROUND_GRAPHS
tui.screens.sheet > tui.screens.result_dialog: Sheet>ResultDialog said>text_block lines_of>table_lines
  BESIDE_WIDTH>SIDE_BY_SIDE_WIDTH overview_block>head_block
tui.screens.tier > tui.screens.choice
tui.state: UiState>tui.state.ui_state.UiState initial>tui.state.ui_state.initial_state
  BUSY>tui.state.ui_state.BUSY_PHASES DOWN_BY_US>settings.faults.kinds.ALL_FAULTS
tui.experiment.app > tui.runners.experiment_follower: ExperimentEnded>tui.runners.app.RunnerEnded
  ExperimentAdvanced>tui.runners.follower.RunnerAdvanced ExperimentApp>tui.runners.app.RunnerApp
  run_live_experiment>tui.interactive.run_live_runner
tui.experiment.runner_app > tui.runners.app: run_to_end>tui.runners.run.run_to_end
tui.hunt.app > tui.runners.hunt_follower: HuntAdvanced>tui.runners.follower.RunnerAdvanced
  HuntApp>tui.runners.app.RunnerApp
  run_live_hunt>tui.interactive.run_live_runner
tui.status > tui.widgets.header_parts: writes>writes_badge led>leader_badge stranger_words>unlisted_leader_text
  watch>polling_interval replay>replay_badge SCREEN_LAG_LIMIT_S>TUI_LAG_LIMIT_S FRESH_S>MAX_ACK_AGE_S
  elections>election_counts generator>generator_status cluster>cluster_summary leadership>leader_status
  activity>activity_parts
tui.terminal: drop_misleading>tui.terminal.capabilities.drop_misleading_variables
  copied_by_tmux>tui.terminal.capabilities.copy_via_tmux has_no_clipboard>tui.terminal.capabilities.has_no_clipboard
tui.text: line>fit_line
tui.textual_hacks: OwnCells>DirectCellsWidget PatientParser>PasteTimeoutParser EnduringDriver>HangupSafeDriver
  TOO_LATE>SHUTDOWN_ERRORS CrashKeepingApp>CrashRecordingApp
tui.updates > tui.state.updates: asked>queue_scenarios MOST_ELECTIONS>MAX_ELECTIONS
tui.verdict: STOPPED>presentation.building.headline.STOPPED_GLYPH
  STOPPED_GLYPH>presentation.building.headline.STOPPED_GLYPH style>verdict_style parts>verdict_parts
tui.widgets.card_metrics > tui.widgets.cards: LATELY_S>DURATIONS_WINDOW_S NEWS_S>EVENT_COUNTS_WINDOW_S
  STALE_S>MAX_SCRAPE_AGE_S
tui.widgets.cards: LEAST_SPARK>MIN_SPARKLINE_WIDTH KEEP_UNDONE_S>UNDONE_FAULT_DISPLAY_S HEAD_WIDTH>HEADING_WIDTH
tui.widgets.change > tui.widgets.row_fields: change_words>format_change MOST>MAX_SHOWN_PERCENT
  change_of>throughput_change_of
tui.widgets.elections_pane > tui.widgets.verdict_line: ElectionsPane>VerdictLine
tui.widgets.graph > tui.widgets.graphs.graph: Graph>ResultGraph GraphWidget>ResultGraph
tui.widgets.graph_base > tui.widgets.graphs.base: PictureWidget>ChartWidget
tui.widgets.keybar: packed>pack_rows
tui.widgets.last_run > tui.widgets.verdict_line: LastRun>VerdictLine
tui.widgets.live_histogram > tui.widgets.graphs.graph
tui.widgets.offline: stands>is_offline
tui.widgets.running_row: row_shown>running_or_last_row
tui.widgets.scenario_table: Column>ScenarioColumn
tui.widgets.stream_graphs > tui.widgets.graphs.graph
tui.widgets.timeline > tui.widgets.graphs.timeline
workloads.data.lease: STOPPED_WITHIN_S>RELEASE_TIMEOUT_AFTER_STOP_S Lease>TierLease Owner>TierOwner owners>tier_owners
workloads.data.removal: PASSES>MAX_PASSES Survey>DataInventory survey>take_inventory remove>remove_namespaces
workloads.data.seeding: SMALL_AT_ONCE>SMALL_REQUEST_CONCURRENCY fill>seed_more_keys
workloads.data.space: ASK_WITHIN_S>QUERY_TIMEOUT_S Space>QuotaSpace DEFAULT_QUOTA>DEFAULT_QUOTA_BYTES
workloads.keyspace: weighted>weighted_chooser
workloads.probe: SPARING_GAP_S>HANGING_WRITE_GAP_S
workloads.registers: value_in>parse_register_value VALUE_BYTES>MAX_VALUE_BYTES TIMEOUT_S>REQUEST_TIMEOUT_S
workloads.streams.calls: perform>send_call Attempt>CallAttempt CONNECTIONS>MAX_REQUESTS_IN_FLIGHT
  rest>core.event_loop.sleep_or_until_set Caller>StreamCaller RETRY_S>RETRY_DELAY_S
workloads.streams.lease_registry: MAX_SERIALS>MAX_LEASES_PER_RUN KEY>LEASE_RANGE_KEY
workloads.streams.leases: RENEWALS_PER_TTL>MIN_RENEWALS_PER_TTL
workloads.support > workloads.compatibility
"""
_parse_rename_table()
