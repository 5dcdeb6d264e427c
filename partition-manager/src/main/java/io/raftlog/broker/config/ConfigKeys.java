package io.raftlog.broker.config;

import static org.apache.kafka.common.config.ConfigDef.Importance.HIGH;
import static org.apache.kafka.common.config.ConfigDef.Importance.LOW;
import static org.apache.kafka.common.config.ConfigDef.Importance.MEDIUM;
import static org.apache.kafka.common.config.ConfigDef.Range.between;
import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.LONG;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import io.raftlog.metadata.TopicRules;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.Sequences;
import org.apache.kafka.common.config.ConfigDef;

/** The keys of a node's configuration: type, default, range and meaning of each. */
public final class ConfigKeys {
    static final String CLUSTER_ID = "cluster.id";
    static final String NODE_ID = "node.id";
    public static final String NODE_RACK = "node.rack";
    static final String NODE_RACK_PREVIOUS = "node.rack.previous";
    static final String DATA_DIR = "data.dir";
    static final String CLUSTER_NODES = "cluster.nodes";
    static final String CLUSTER_STATE = "cluster.state";
    public static final String LISTEN = "listen";
    public static final String ADVERTISED = "advertised";
    public static final String KAFKA_LISTEN = "kafka.listen";
    public static final String KAFKA_ADVERTISED = "kafka.advertised";
    /** Stands for one key per listener, see {@link #listenerSecurity}. */
    static final String LISTENER_SECURITY = "listener.<name>.security";

    public static final String HTTP_LISTEN = "http.listen";
    static final String CONSOLE_LISTEN = "console.listen";
    static final String CONSOLE_ACCESS = "console.access";
    static final String CONSOLE_HOSTS = "console.hosts";
    static final String CONSOLE_PEERS = "console.peers";
    static final String CONSOLE_SCHEMA_REGISTRY = "console.schema.registry.url";
    public static final String ADMIN_PASSWORD_FILE = "security.admin.password.file";
    static final String SUPERUSERS = "security.superusers";
    static final String EXTERNAL_USERS = "security.external.users";
    static final String AUTO_CREATE_TOPICS = "auto.create.topics.enable";
    public static final String RAFT_LISTEN = "raft.listen";
    public static final String RAFT_ADVERTISED = "raft.advertised";
    static final String DEFAULT_PARTITIONS = "default.partitions";
    static final String DEFAULT_REPLICATION_FACTOR = "default.replication.factor";
    public static final String MAX_REPLICAS = "max.replicas";
    static final String SEGMENT_BYTES = "segment.bytes";
    static final String RETENTION_CHECK_INTERVAL_MS = "retention.check.interval.ms";
    static final String COMPACTION_CHECK_INTERVAL_MS = "compaction.check.interval.ms";
    static final String COMPACTION_MAX_BYTES_PER_SECOND = "compaction.max.bytes.per.second";
    static final String SCRUB_INTERVAL_MS = "scrub.interval.ms";
    static final String PRODUCER_ID_EXPIRATION_MS = "producer.id.expiration.ms";
    static final String TRANSACTIONAL_ID_EXPIRATION_MS = "transactional.id.expiration.ms";
    static final String TRANSACTIONAL_IDS_MAX_BYTES = "transactional.ids.max.bytes";
    static final String TRANSACTION_MAX_TIMEOUT_MS = "transaction.max.timeout.ms";
    static final String CHECKPOINT_INTERVAL_BYTES = "checkpoint.interval.bytes";
    static final String RAFT_LOG_LAG_BYTES = "raft.log.lag.bytes";
    static final String CHECKPOINT_INTERVAL_MS = "checkpoint.interval.ms";
    static final String DISK_FREE_MIN_BYTES = "disk.free.min.bytes";
    static final String DISK_BALLAST_BYTES = "disk.ballast.bytes";
    static final String ELECTION_TIMEOUT_MS = "election.timeout.ms";
    static final String PEER_ROUTES = "peer.routes";
    static final String PEER_SILENCE_MS = "peer.silence.ms";
    static final String NODE_DOWN_AFTER_MS = "node.down.after.ms";
    static final String AUTO_BALANCE = "auto.balance";
    static final String AUTO_BALANCE_DELAY_MS = "auto.balance.delay.ms";
    static final String GROUP_SESSION_TIMEOUT_MS = "group.session.timeout.ms";
    static final String GROUP_MAX_GROUPS = "group.max.groups";
    static final String GROUP_MAX_MEMBERS = "group.max.members";
    static final String GROUP_MAX_OFFSETS = "group.max.offsets";
    static final String GROUP_MAX_BYTES = "group.max.bytes";
    static final String OFFSETS_RETENTION_MINUTES = "offsets.retention.minutes";
    static final String LEADER_BALANCE_INTERVAL_MS = "leader.balance.interval.ms";
    static final String MAX_CONNECTIONS = "max.connections";
    static final String MAX_CONNECTIONS_PER_IP = "max.connections.per.ip";
    static final String CONNECTIONS_MAX_IDLE_MS = "connections.max.idle.ms";
    static final String SOCKET_REQUEST_MAX_BYTES = "socket.request.max.bytes";
    static final String MAX_IN_FLIGHT_BYTES = "max.in.flight.bytes";
    static final String FETCH_MAX_BYTES = "fetch.max.bytes";
    static final String FETCH_MEMORY_BYTES = "fetch.memory.bytes";
    static final String SEED_MAX_BYTES_PER_SECOND = "seed.max.bytes.per.second";

    private static final int KIB = 1024;
    private static final int MIB = 1024 * KIB;

    /**
     * The definitions of all keys. Those defined as internal are for tests and troubleshooting, and are left out of the
     * configuration reference.
     */
    public static final ConfigDef DEFINITIONS = GroupConfigKeys.addTo(new ConfigDef()
            .define(
                    CLUSTER_ID,
                    STRING,
                    ConfigDef.NO_DEFAULT_VALUE,
                    ConfigRules.clusterId(),
                    HIGH,
                    "Name of the cluster, the same on all its nodes and never changed. Nodes of different clusters never"
                            + " communicate.")
            .define(
                    NODE_ID,
                    INT,
                    ConfigDef.NO_DEFAULT_VALUE,
                    between(1, 1_000_000),
                    HIGH,
                    "Number of this node, unique in the cluster and never changed.")
            .define(
                    NODE_RACK,
                    STRING,
                    "",
                    ConfigRules.rackOrNone(),
                    HIGH,
                    "The rack, zone or data centre of this node: a name that it shares with the nodes that may fail"
                            + " together with it. Replicas are spread over as many racks as possible. Empty: none. All"
                            + " nodes without a rack count as one rack.")
            .define(
                    NODE_RACK_PREVIOUS,
                    STRING,
                    "",
                    ConfigRules.rackOrNone(),
                    LOW,
                    "Confirms a change of node.rack. A node that had a rack is refused with another one, unless this"
                            + " setting names the old one. It can be removed once the node has started.")
            .define(
                    DATA_DIR,
                    STRING,
                    ConfigDef.NO_DEFAULT_VALUE,
                    ConfigRules.path(),
                    HIGH,
                    "Directory for all data of this node. A directory belongs to one node: no other can start on it.")
            .define(
                    CLUSTER_NODES,
                    STRING,
                    ConfigDef.NO_DEFAULT_VALUE,
                    ConfigRules.foundingNodes(),
                    HIGH,
                    "The one to five nodes that found the cluster and are its first voters, with the addresses of"
                            + " their Raft ports: 1@10.0.0.1:9501,2@10.0.0.2:9501,3@10.0.0.3:9501. The same on all"
                            + " nodes, and fixed by the first start. A node that is not among them joins them when it"
                            + " starts; such a node may list any of the cluster's nodes.")
            .define(
                    CLUSTER_STATE,
                    STRING,
                    "auto",
                    ConfigDef.ValidString.in("auto", "new", "existing"),
                    HIGH,
                    "Whether a node of cluster.nodes with an empty data.dir may found the cluster, which needs all these"
                            + " nodes to be empty. existing: never; it waits for the other nodes. auto: only if no node"
                            + " of an existing cluster calls it within election.timeout.ms. new: without that wait.")
            .define(
                    LISTEN,
                    STRING,
                    "",
                    ConfigRules.listenAddresses(),
                    HIGH,
                    "Address on which this node serves clients, 0.0.0.0 for every interface. Empty: port 9401 on the"
                            + " host that cluster.nodes has for this node, or on every interface if that is a host"
                            + " name. For clients in other networks, add named listeners as in kafka.listen.")
            .define(
                    ADVERTISED,
                    STRING,
                    "",
                    ConfigRules.dialableAddresses(),
                    HIGH,
                    "Address that is advertised to clients, for each listener of listen. Not listed: the same as in listen; if that is every"
                            + " interface, the host that cluster.nodes has for this node.")
            .define(
                    KAFKA_LISTEN,
                    STRING,
                    "",
                    ConfigRules.listenAddresses(),
                    HIGH,
                    "Address on which this node serves Kafka's clients, 0.0.0.0 for every interface. Empty: no Kafka"
                            + " listener. For clients in different networks, list up to " + ListenerList.MAX_LISTENERS
                            + " listeners, with the same"
                            + " names on all nodes: 0.0.0.0:9092,host://0.0.0.0:19092.")
            .define(
                    KAFKA_ADVERTISED,
                    STRING,
                    "",
                    ConfigRules.dialableAddresses(),
                    HIGH,
                    "Address that is advertised to Kafka's clients, for each listener of kafka.listen. Not listed: the same"
                            + " as in kafka.listen; if that is every interface, the host that cluster.nodes has for this node.")
            .define(
                    LISTENER_SECURITY,
                    STRING,
                    "on",
                    ConfigDef.ValidString.in("on", "proxy", "off"),
                    MEDIUM,
                    "Whether the listeners of this name in listen and kafka.listen have TLS and logins, once the node has"
                            + " keys. With off, all their callers are User:ANONYMOUS, and may do what the ACLs allow"
                            + " that user. With proxy, a load balancer ends TLS, and passwords and tokens are accepted"
                            + " without it; that is the default for the name SASL_PLAINTEXT, and also works for the"
                            + " names console and http. A listener without a name is called default.")
            .define(
                    AUTO_CREATE_TOPICS,
                    BOOLEAN,
                    false,
                    MEDIUM,
                    "Whether a topic is created when a Kafka client requests one that does not exist. A typo then creates"
                            + " a topic.")
            .define(
                    SUPERUSERS,
                    STRING,
                    "",
                    ConfigRules.users(),
                    MEDIUM,
                    "Users and groups to whom no ACL applies:"
                            + " alice;Group:ops;CN=ops,O=corp. Give all nodes the same list. Who can read"
                            + " the file of security.file needs no entry. A token or a certificate of tls.client.ca"
                            + " gets such a user's name only if security.external.users has that very name, or the"
                            + " user was created with --external.")
            .define(
                    EXTERNAL_USERS,
                    STRING,
                    "",
                    ConfigRules.users(),
                    MEDIUM,
                    "The names whose ACLs apply to tokens and to the certificates of tls.client.ca, although no user"
                            + " was created with --external: ann;svc-*;CN=app,O=corp. A * at the end makes a prefix."
                            + " Such a login is refused if an ACL allows its name something, and the name is not"
                            + " here. Give all nodes the same list.")
            .define(
                    ADMIN_PASSWORD_FILE,
                    STRING,
                    "",
                    MEDIUM,
                    "File with a password. If the cluster has never had a user, the node creates the user admin with it"
                            + " and allows that user everything. A later change of the file has no effect. Empty: no"
                            + " user is created.")
            .define(
                    HTTP_LISTEN,
                    STRING,
                    "",
                    ConfigRules.listenAddressOrNone(),
                    HIGH,
                    "Address on which this node serves health checks and Prometheus metrics: 127.0.0.1:9480."
                            + " Health checks are open to all. Once security is enforced, metrics need HTTPS and a login."
                            + " Empty: no HTTP listener.")
            .define(
                    CONSOLE_LISTEN,
                    STRING,
                    "",
                    ConfigRules.listenAddressOrNone(),
                    HIGH,
                    "Address on which this node serves the web console: 127.0.0.1:9400. A node with keys uses HTTPS,"
                            + " except on loopback. Empty: no console.")
            .define(
                    CONSOLE_ACCESS,
                    STRING,
                    "",
                    ConfigDef.ValidString.in("", "status", "records", "change"),
                    MEDIUM,
                    "What the console offers: status shows no records, records changes nothing, change allows all that"
                            + " a user's permissions do. Empty: change on loopback, and status elsewhere.")
            .define(
                    CONSOLE_HOSTS,
                    STRING,
                    "",
                    MEDIUM,
                    "Further host names under which browsers reach the console, separated by commas. The node's own"
                            + " names, localhost and IP addresses need no entry.")
            .define(
                    CONSOLE_PEERS,
                    STRING,
                    "",
                    ConfigRules.addresses(),
                    MEDIUM,
                    "Addresses at which browsers reach the other nodes' consoles, separated by commas."
                            + " A page links to them when it is out of date. Empty: the founding nodes' hosts"
                            + " with this console's port, unless it is on loopback.")
            .define(
                    CONSOLE_SCHEMA_REGISTRY,
                    STRING,
                    "",
                    ConfigRules.registryUrlOrNone(),
                    MEDIUM,
                    "A schema registry with Confluent's API, by which the console shows and filters Avro and Protobuf."
                            + " RAFTLOG_SCHEMA_REGISTRY_USER_INFO=USER:PASSWORD logs in to it.")
            .define(
                    RAFT_LISTEN,
                    STRING,
                    "",
                    ConfigRules.fixedListenAddressOrNone(),
                    HIGH,
                    "Address on which this node serves the other nodes. No other host should be able to reach it:"
                            + " in the security mode open, callers are not authenticated. Empty: this node's address in cluster.nodes, or its"
                            + " port on every interface if that address is a host name.")
            .define(
                    RAFT_ADVERTISED,
                    STRING,
                    "",
                    ConfigRules.dialableAddressOrNone(),
                    MEDIUM,
                    "Address at which the other nodes reach this node's Raft port. Empty: the one in cluster.nodes,"
                            + " or else raft.listen. For a node in cluster.nodes, it must match the address there.")
            .define(
                    PEER_ROUTES,
                    STRING,
                    "",
                    ConfigRules.routes(),
                    LOW,
                    "Replaces the Raft addresses of other nodes with addresses that this"
                            + " node connects to instead. For tunnels between the nodes, and for proxies in tests."
                            + " Empty: none.")
            .define(
                    DEFAULT_PARTITIONS,
                    INT,
                    6,
                    between(1, TopicRules.MAX_NEW_PARTITIONS),
                    MEDIUM,
                    "Number of partitions of a new topic, unless the request specifies it.")
            .define(
                    DEFAULT_REPLICATION_FACTOR,
                    INT,
                    3,
                    ConfigRules.replicationFactor(),
                    MEDIUM,
                    "Replicas of each partition of a new topic, unless the request specifies it: 1, 3 or 5. A write is"
                            + " acknowledged by a majority of them.")
            .define(
                    MAX_REPLICAS,
                    INT,
                    2_400,
                    between(1, 50_000),
                    MEDIUM,
                    "Maximum number of partition replicas on this node; the limits of its process may lower it."
                            + " New partitions are refused if the nodes have no capacity for them.")
            .define(
                    SEGMENT_BYTES,
                    INT,
                    128 * MIB,
                    between(MIB, 1024 * MIB),
                    LOW,
                    "Size at which a partition's log starts a new segment file, if its topic has no segment.bytes.")
            .defineInternal(
                    CHECKPOINT_INTERVAL_BYTES,
                    INT,
                    MIB,
                    between(4 * KIB, 64 * MIB),
                    LOW,
                    "Bytes of applied commands after which a Raft group takes a checkpoint and purges its Raft log."
                            + " A partition's command is only a header of some hundred bytes."
                            + " The journal's files are 256 times as large.")
            .define(
                    RAFT_LOG_LAG_BYTES,
                    LONG,
                    4L * MIB,
                    between(0, 1024L * MIB),
                    LOW,
                    "How much of a partition's Raft log is kept for replicas that lag or are offline. A replica that"
                            + " lags further, or needs records that have been deleted, receives whole files"
                            + " instead.")
            .defineInternal(
                    CHECKPOINT_INTERVAL_MS,
                    INT,
                    30_000,
                    between(100, 3_600_000),
                    LOW,
                    "Longest time between two checkpoints of a partition that receives records. After a crash, entries"
                            + " since the last one are applied again.")
            .define(
                    DISK_FREE_MIN_BYTES,
                    LONG,
                    0L,
                    between(0, 1024L * 1024 * MIB),
                    MEDIUM,
                    "Free space on the disk of data.dir below which this node refuses new records (STORAGE_FULL),"
                            + " transfers leadership to nodes with more space, and still serves reads. 0: 5% of the"
                            + " disk, at least 32 MiB and at most 1 GiB.")
            .defineInternal(
                    DISK_BALLAST_BYTES,
                    LONG,
                    16L * MIB,
                    between(0, 1024 * MIB),
                    LOW,
                    "Size of a file in data.dir that only reserves space. A node that finds its disk full at start"
                            + " deletes it, so that it can start. It takes at most a fiftieth of the disk.")
            .defineInternal(
                    RETENTION_CHECK_INTERVAL_MS,
                    INT,
                    30_000,
                    between(100, 86_400_000),
                    LOW,
                    "How often this node checks for segments to delete by age or size, and for active segments to"
                            + " close by age.")
            .defineInternal(
                    COMPACTION_CHECK_INTERVAL_MS,
                    INT,
                    15_000,
                    between(100, 86_400_000),
                    LOW,
                    "How long compaction waits when no partition needs it.")
            .define(
                    COMPACTION_MAX_BYTES_PER_SECOND,
                    LONG,
                    128L * MIB,
                    between(MIB, 64L * 1024 * MIB),
                    LOW,
                    "Maximum bytes per second that compaction reads and writes, over all partitions of this node.")
            .define(
                    SCRUB_INTERVAL_MS,
                    LONG,
                    86_400_000L,
                    between(0, 31_536_000_000L),
                    LOW,
                    "How often this node rereads its replicas to detect disk corruption. It also does so once"
                            + " after each start. Damaged batches are repaired from the other nodes. 0: never.")
            .define(
                    PRODUCER_ID_EXPIRATION_MS,
                    LONG,
                    86_400_000L,
                    between(Sequences.MIN_PRODUCER_EXPIRATION.toMillis(), 31_536_000_000L),
                    LOW,
                    "Time for which a partition keeps the sequence numbers of an idle producer: a batch retried"
                            + " within this time is recognised as a duplicate. If a node's heap for producers is scarce, or a"
                            + " partition has more than 65536, those idle longest are evicted sooner, but none within 15"
                            + " minutes. The same on all nodes.")
            .define(
                    TRANSACTIONAL_ID_EXPIRATION_MS,
                    INT,
                    604_800_000,
                    between(1, Integer.MAX_VALUE),
                    LOW,
                    "Time after which an unused transactional id expires. Flink cannot restore a savepoint whose ids"
                            + " have expired. The same on all nodes.")
            .define(
                    TRANSACTIONAL_IDS_MAX_BYTES,
                    LONG,
                    0L,
                    between(0, 1024L * MIB),
                    LOW,
                    "Heap for transactional ids, about 300 bytes each, on every node. Above this limit, unused ids"
                            + " expire early, starting with the oldest ids that differ only in their numbers, such"
                            + " as those of one Flink job. The partitions of open transactions may take as much again."
                            + " 0: by the heap; 2 MiB of 384 MiB, and at most 64 MiB. The same on all nodes.")
            .define(
                    TRANSACTION_MAX_TIMEOUT_MS,
                    INT,
                    3_600_000,
                    between(1, Integer.MAX_VALUE),
                    MEDIUM,
                    "Maximum transaction timeout that a producer may request. If a producer dies, its open"
                            + " transaction can block read_committed consumers for this long. The default is what"
                            + " Flink's sink requests. The same on all nodes.")
            .define(
                    ELECTION_TIMEOUT_MS,
                    INT,
                    3000,
                    between(300, 600_000),
                    LOW,
                    "Raft election timeout: how long a replica refuses pre-votes after a message of its leader. After 5/3 of it, the replica"
                            + " starts an election, and a leader without a majority steps down. This is the fallback: a"
                            + " leader whose node has died or is silent is replaced much sooner, see"
                            + " peer.silence.ms.")
            .define(
                    PEER_SILENCE_MS,
                    INT,
                    600,
                    between(100, 60_000),
                    MEDIUM,
                    "A node without a heartbeat for this long is suspected. If no other node receives its heartbeats either, its"
                            + " partitions get new leaders. If it is too"
                            + " short for the machine, leaders change under load. A node whose process ended is"
                            + " replaced at once.")
            .define(
                    NODE_DOWN_AFTER_MS,
                    LONG,
                    900_000L,
                    zeroOrBetween(1_000, 31_536_000_000L),
                    MEDIUM,
                    "A node without a heartbeat for this long is marked as down, and its replicas are created on other"
                            + " nodes. Choose more than a reboot takes. 0: never. The same on all nodes.")
            .define(
                    AUTO_BALANCE,
                    BOOLEAN,
                    true,
                    MEDIUM,
                    "Whether the cluster moves replicas by itself if the nodes differ by more than 10% in replicas or"
                            + " bytes, or if partitions could use more racks. That may undo moves made by hand. The"
                            + " same on all nodes.")
            .define(
                    AUTO_BALANCE_DELAY_MS,
                    LONG,
                    300_000L,
                    between(1_000, 31_536_000_000L),
                    LOW,
                    "How long all nodes must have been ready before the cluster balances itself, and the time between"
                            + " two checks of the balance. The same on all nodes.")
            .define(
                    GROUP_SESSION_TIMEOUT_MS,
                    INT,
                    10_000,
                    between(200, 1_800_000),
                    MEDIUM,
                    "A consumer group member of raftlog's client without a heartbeat for this long is removed, and its"
                            + " partitions go to others. A member sends ten heartbeats in this time. Slow processing"
                            + " of records does not stop the heartbeats.")
            .define(
                    GROUP_MAX_GROUPS,
                    INT,
                    0,
                    between(0, 1_000_000),
                    LOW,
                    "Maximum number of consumer groups in the cluster, including those that only have committed offsets. 0: by"
                            + " the heap; about 11,000 with 384 MiB, and at most a million. Above half of it, groups that are"
                            + " unused for longer than offsets.retention.minutes are evicted. At the limit, new"
                            + " groups must retry. The value on the group coordinator's node applies.")
            .define(
                    GROUP_MAX_BYTES,
                    LONG,
                    0L,
                    between(0, 64L * 1024 * MIB),
                    LOW,
                    "Heap for consumer groups, with their members, subscriptions, assignments, and long ids and offset metadata."
                            + " 0: by the heap; about 17 MiB of 384 MiB. Above half of it, idle groups are packed or evicted, and"
                            + " histories of rebalances are shortened. At the limit, new groups and members must retry. Existing"
                            + " ones may grow by another quarter.")
            .define(
                    GROUP_MAX_MEMBERS,
                    INT,
                    100_000,
                    between(1, 1_000_000),
                    LOW,
                    "Maximum number of members of a consumer group. The same on all nodes.")
            .define(
                    GROUP_MAX_OFFSETS,
                    INT,
                    0,
                    between(0, 10_000_000),
                    LOW,
                    "Maximum number of committed offsets in the cluster, one for each partition that a group reads. 0: by the"
                            + " heap; about 28,000 with 384 MiB, and at most two million. Above half of it, idle groups are"
                            + " packed, after which about 30 offsets count as one, or evicted. At the limit, the"
                            + " first offset for a further partition must be retried. All offsets are in the memory of"
                            + " every founding node, and in each checkpoint of the metadata.")
            .define(
                    OFFSETS_RETENTION_MINUTES,
                    INT,
                    7 * 24 * 60,
                    between(1, Integer.MAX_VALUE),
                    LOW,
                    "A group without members keeps its offsets at least this long after it was last used. Unlike in"
                            + " Kafka, it keeps them afterwards too, until it is evicted because half of a limit is used"
                            + " (group.max.groups, group.max.offsets).")
            .defineInternal(
                    LEADER_BALANCE_INTERVAL_MS,
                    INT,
                    1_000,
                    between(100, 3_600_000),
                    LOW,
                    "How often this node checks whether partitions that it leads have another preferred leader."
                            + " After three checks in a row it transfers the leadership.")
            .define(
                    MAX_CONNECTIONS,
                    INT,
                    0,
                    between(0, Integer.MAX_VALUE),
                    MEDIUM,
                    "Maximum number of connections on each of the two ports for clients. At the limit, an idle"
                            + " connection is closed for each new one. 0: as many as the heap allows. All ports"
                            + " together never take more than a quarter of the limit of open files.")
            .define(
                    MAX_CONNECTIONS_PER_IP,
                    INT,
                    Integer.MAX_VALUE,
                    between(1, Integer.MAX_VALUE),
                    MEDIUM,
                    "Maximum number of connections from one address, on each of the two ports for clients. All"
                            + " clients behind a proxy or NAT share one address.")
            .define(
                    CONNECTIONS_MAX_IDLE_MS,
                    LONG,
                    600_000L,
                    between(1_000, Long.MAX_VALUE),
                    LOW,
                    "Idle time after which the connection of a client is closed.")
            .define(
                    SOCKET_REQUEST_MAX_BYTES,
                    INT,
                    32 * MIB,
                    between(MIB, 1024 * MIB),
                    LOW,
                    "Largest request of a Kafka client; of a larger Produce request, the batches that do not fit are refused."
                            + " The heap must have room for two requests beside max.in.flight.bytes.")
            .define(
                    MAX_IN_FLIGHT_BYTES,
                    LONG,
                    0L,
                    zeroOrBetween(RecordBatch.DEFAULT_MAX_BYTES, 64L * 1024 * MIB),
                    MEDIUM,
                    "Maximum bytes of the requests of all clients, from their first byte to their response. At the"
                            + " limit, reading from clients is paused; raftlog's producers get BUSY before that. 0: by"
                            + " the heap; 32 MiB of 384 MiB.")
            .define(
                    FETCH_MAX_BYTES,
                    INT,
                    8 * MIB,
                    between(RecordBatch.DEFAULT_MAX_BYTES, 256 * MIB),
                    LOW,
                    "Maximum bytes of records in one fetch response, even if the request allows more. At most"
                            + " fetch.memory.bytes.")
            .define(
                    FETCH_MEMORY_BYTES,
                    LONG,
                    0L,
                    zeroOrBetween(8L * MIB, 64L * 1024 * MIB),
                    LOW,
                    "Maximum bytes of all responses that clients have not read yet. At the limit, fetches get BUSY and"
                            + " are retried. Records for Kafka clients are sent directly from the files and do not"
                            + " count. 0: by the heap; 16 MiB of 384 MiB.")
            .define(
                    SEED_MAX_BYTES_PER_SECOND,
                    LONG,
                    256L * MIB,
                    between(MIB, 64L * 1024 * MIB),
                    LOW,
                    "Maximum bytes per second of replica files that this node sends to all other nodes combined. A"
                            + " lower value leaves more disk and network bandwidth for clients."));

    static {
        TlsSettings.addTo(DEFINITIONS);
        OidcSettings.addTo(DEFINITIONS);
        RemoteSettings.addTo(DEFINITIONS);
    }

    private ConfigKeys() {}

    static String listenerSecurity(String listener) {
        return LISTENER_SECURITY.replace("<name>", listener);
    }

    static boolean isListenerSecurity(String key) {
        return key.matches("listener\\..+\\.security");
    }

    /** Returns a validator that accepts the given range and also 0, which selects a derived default. */
    private static ConfigDef.Validator zeroOrBetween(long min, long max) {
        ConfigDef.Validator range = between(min, max);
        return ConfigDef.LambdaValidator.with(
                (name, value) -> {
                    if (!Long.valueOf(0).equals(value)) {
                        range.ensureValid(name, value);
                    }
                },
                () -> "0, or " + range);
    }
}
