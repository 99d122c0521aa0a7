"""The part of etcd's gRPC API that this program uses, by the paths and field names of the JSON gateway. Requests are
built for the gateway, and `confman_tui.clients.grpc` translates them by these tables. A new call needs a row in
`METHODS`, and its messages. Field numbers and types are those of etcd's ``rpc.proto`` and ``kv.proto``."""

from typing import Final, NamedTuple


class Method(NamedTuple):
    name: str
    messages: str
    """The common prefix of its ``…Request`` and ``…Response`` message names."""
    streaming: bool = False
    """Whether the method returns a stream of messages. The JSON gateway sends each as a line ``{"result": ...}``."""


PACKAGE: Final = "etcdserverpb"
METHODS: Final = {
    "/v3/kv/range": Method("KV/Range", "Range"),
    "/v3/kv/put": Method("KV/Put", "Put"),
    "/v3/kv/deleterange": Method("KV/DeleteRange", "Delete"),
    "/v3/kv/txn": Method("KV/Txn", "Txn"),
    "/v3/watch": Method("Watch/Watch", "Watch", streaming=True),
    "/v3/lease/grant": Method("Lease/LeaseGrant", "Grant"),
    "/v3/lease/revoke": Method("Lease/LeaseRevoke", "Lease"),
    "/v3/lease/keepalive": Method("Lease/LeaseKeepAlive", "Lease", streaming=True),
    "/v3/lease/timetolive": Method("Lease/LeaseTimeToLive", "Lease"),
    "/v3/lease/leases": Method("Lease/LeaseLeases", "Leases"),
    "/v3/cluster/member/list": Method("Cluster/MemberList", "Members"),
    "/v3/maintenance/status": Method("Maintenance/Status", "Status"),
    "/v3/maintenance/hashkv": Method("Maintenance/HashKV", "HashKV"),
    "/v3/maintenance/alarm": Method("Maintenance/Alarm", "Alarm"),
    "/v3/maintenance/transfer-leadership": Method("Maintenance/MoveLeader", "MoveLeader"),
    "/v3/auth/authenticate": Method("Auth/Authenticate", "Login"),
}

METADATA: Final = {
    "authorization": "token",
    "grpc-metadata-hasleader": "hasleader",
    "grpc-metadata-grpcgateway-accept": "grpcgateway-accept",
}
"""The gRPC metadata key for each of the gateway's headers."""

ENUMS: Final = {
    "SortOrder": ("NONE", "ASCEND", "DESCEND"),
    "SortTarget": ("KEY", "VERSION", "CREATE", "MOD", "VALUE"),
    "CompareResult": ("EQUAL", "GREATER", "LESS", "NOT_EQUAL"),
    "CompareTarget": ("VERSION", "CREATE", "MOD", "VALUE", "LEASE"),
    "EventType": ("PUT", "DELETE"),
    "Filter": ("NOPUT", "NODELETE"),
    "AlarmAction": ("GET",),
    "AlarmType": ("NONE", "NOSPACE", "CORRUPT"),
}

MESSAGES: Final = {
    "Header": "1 cluster_id uint64, 2 member_id uint64, 3 revision int64, 4 raft_term uint64",
    "KeyValue": "1 key bytes, 2 create_revision int64, 3 mod_revision int64, 4 version int64, 5 value bytes, "
    "6 lease int64",
    "RangeRequest": "1 key bytes, 2 range_end bytes, 3 limit int64, 4 revision int64, 5 sort_order SortOrder, "
    "6 sort_target SortTarget, 7 serializable bool, 8 keys_only bool, 9 count_only bool, 10 min_mod_revision int64",
    "RangeResponse": "1 header Header, 2 kvs KeyValue[], 3 more bool, 4 count int64",
    "PutRequest": "1 key bytes, 2 value bytes, 3 lease int64, 4 prev_kv bool",
    "PutResponse": "1 header Header, 2 prev_kv KeyValue",
    "DeleteRequest": "1 key bytes, 2 range_end bytes, 3 prev_kv bool",
    "DeleteResponse": "1 header Header, 2 deleted int64, 3 prev_kvs KeyValue[]",
    "Compare": "1 result CompareResult, 2 target CompareTarget, 3 key bytes, 4 version int64, 5 create_revision int64, "
    "6 mod_revision int64, 7 value bytes, 8 lease int64",
    "RequestOp": "1 request_range RangeRequest, 2 request_put PutRequest, 3 request_delete_range DeleteRequest",
    "ResponseOp": "1 response_range RangeResponse, 2 response_put PutResponse, 3 response_delete_range DeleteResponse",
    "TxnRequest": "1 compare Compare[], 2 success RequestOp[], 3 failure RequestOp[]",
    "TxnResponse": "1 header Header, 2 succeeded bool, 3 responses ResponseOp[]",
    "WatchCreate": "1 key bytes, 2 range_end bytes, 3 start_revision int64, 4 progress_notify bool, "
    "5 filters Filter[], 6 prev_kv bool, 7 watch_id int64, 8 fragment bool",
    "WatchRequest": "1 create_request WatchCreate",
    "Event": "1 type EventType, 2 kv KeyValue, 3 prev_kv KeyValue",
    "WatchResponse": "1 header Header, 2 watch_id int64, 3 created bool, 4 canceled bool, 5 compact_revision int64, "
    "6 cancel_reason string, 7 fragment bool, 11 events Event[]",
    "GrantRequest": "1 TTL int64, 2 ID int64",
    "GrantResponse": "1 header Header, 2 ID int64, 3 TTL int64, 4 error string",
    "LeaseRequest": "1 ID int64, 2 keys bool",
    "LeaseResponse": "1 header Header, 2 ID int64, 3 TTL int64, 4 grantedTTL int64, 5 keys bytes[]",
    "LeaseStatus": "1 ID int64",
    "LeasesRequest": "",
    "LeasesResponse": "1 header Header, 2 leases LeaseStatus[]",
    "Member": "1 ID uint64, 2 name string, 3 peerURLs string[], 4 clientURLs string[], 5 isLearner bool",
    "MembersRequest": "1 linearizable bool",
    "MembersResponse": "1 header Header, 2 members Member[]",
    "StatusRequest": "",
    "StatusResponse": "1 header Header, 2 version string, 3 dbSize int64, 4 leader uint64, 5 raftIndex uint64, "
    "6 raftTerm uint64, 7 raftAppliedIndex uint64, 8 errors string[], 9 dbSizeInUse int64, 10 isLearner bool, "
    "11 storageVersion string, 12 dbSizeQuota int64",
    "HashKVRequest": "1 revision int64",
    "HashKVResponse": "1 header Header, 2 hash uint64, 3 compact_revision int64",
    "Alarm": "1 memberID uint64, 2 alarm AlarmType",
    "AlarmRequest": "1 action AlarmAction, 2 memberID uint64, 3 alarm AlarmType",
    "AlarmResponse": "1 header Header, 2 alarms Alarm[]",
    "MoveLeaderRequest": "1 targetID uint64",
    "MoveLeaderResponse": "1 header Header",
    "LoginRequest": "1 name string, 2 password string",
    "LoginResponse": "1 header Header, 2 token string",
}
"""The number, name and type of each message's fields (``[]``: repeated). Nested messages are listed first."""
