# The intentional differences between raftlog and Kafka. The comparison with a real Kafka broker fails on any other
# difference, and docs/reference/kafka.md prints this list (KnownDifferencesTest).
#
#   subject, kafka, raftlog, reason   the cells of the page's table, in Markdown
#   matches                           how the difference appears in the comparison; omitted if it cannot occur on a single node
#     api        the request's name, such as Fetch
#     field      the path in the response, such as topics[orders].partitions[0].errorCode; empty for all of it
#     kafka      Kafka's value
#     raftlog    raftlog's value; "absent" for a missing element, "connection closed" for a missing response
#     request    a pattern to find in the printed request, such as "Fetch v12 {maxWaitMs=0, ..}"
#     diverges   the brokers' states differ from here on, so the rest of the run is not compared
#
# All fields of a match except diverges are regular expressions. Keep each match as narrow as possible.

# All requests

- subject: error messages
  kafka: has its own messages, or none
  raftlog: has the same error codes, with different messages
  reason: the messages refer to raftlog's commands and settings
  matches:
    - {api: '.*', field: '(.*\.)?(errorMessage|batchIndexErrorMessage)'}

- subject: lists in a request
  kafka: accepts a million entries in each list, and answers every repetition of a group, a config resource, a transactional id or a partition's offset or producers
  raftlog: closes the connection above 100,000 entries in a request (fewer in one above 1.5 MB, but at least 10,000) or 32,768 in one list, and if a response would exceed about a sixteenth of the heap. It answers only the first few repetitions, describes the configs of at most 2,000 groups at a time, and creates at most 100 topics for one `Metadata` request. It also closes the connection if invalid UTF-8 makes a string longer than 32,767 bytes
  reason: a small request must not exhaust the heap ([design](../design/budgets.md#requests-that-have-arrived))

- subject: regular expressions
  kafka: compiles any pattern
  raftlog: returns `INVALID_REGULAR_EXPRESSION` above 4,096 characters or 5,000 instructions, above 10,000 for the distinct patterns of a group, for a pattern that ignores case and is not ASCII, and if `ListTransactions` could take seconds to match it
  reason: a pattern of 23 characters can compile to a billion instructions

# Record batches

- subject: invalid records in the response to a refused batch
  kafka: lists all
  raftlog: lists 16, and one more for each 64 bytes of the batch, up to 10,000
  reason: a response must not take much more memory than its request

- subject: maximum batch size
  kafka: is `max.message.bytes`, with no limit before compression
  raftlog: is at most 16 MiB, and 64 MiB before compression. A larger setting gets `INVALID_CONFIG`, and a larger batch `MESSAGE_TOO_LARGE`. A snappy block that copies from more than 16 MiB back gets `INVALID_RECORD`; librdkafka's reach 64 KiB
  reason: a batch is one Raft entry, and compaction and raftlog's consumer hold all its records in memory
  matches:
    - {api: Produce, field: '.*-limit_records\b.*\.errorCode', kafka: NONE, raftlog: MESSAGE_TOO_LARGE, diverges: true}
    - {api: CreateTopics|AlterConfigs|IncrementalAlterConfigs, request: 'max.message.bytes[^}]*value=\W*2147483647', field: '.*\.errorCode', raftlog: INVALID_CONFIG, diverges: true}

- subject: a batch larger than `segment.bytes`
  kafka: "`RECORD_LIST_TOO_LARGE`"
  raftlog: stores it in a segment of its own
  reason: each replica rolls its segments independently, so the setting need not limit the batch size
  matches:
    - {api: Produce, field: '.*-limit_segment\b.*\.errorCode', kafka: RECORD_LIST_TOO_LARGE, raftlog: NONE, diverges: true}

- subject: a batch that cannot be decompressed, or a compressed one with wrong offset deltas
  kafka: "`UNKNOWN_SERVER_ERROR`"
  raftlog: "`INVALID_RECORD`"
  reason: the producer is at fault, and nothing was written
  matches:
    - api: Produce
      field: '.*-(unknown_codec|wrong_codec|cut_stream|offset_deltas|record_length|count)\b.*\.errorCode'
      kafka: UNKNOWN_SERVER_ERROR
      raftlog: INVALID_RECORD

- subject: an uncompressed batch with wrong offset deltas
  kafka: stores it unchanged
  raftlog: renumbers its records from 0, as Kafka does when it recompresses a batch
  reason: consumers would see duplicate offsets, or skip records
  matches:
    - {api: Fetch, field: '.*-offset_deltas\b.*\.records\[.*]\.offset', diverges: true}

- subject: a compressed record whose length field is wrong
  kafka: stores it, and consumers fail on it
  raftlog: "`INVALID_RECORD`"
  reason: one faulty producer must not block all consumers
  matches:
    - {api: Produce, field: '.*-record_length\b.*\.errorCode', kafka: NONE, raftlog: INVALID_RECORD, diverges: true}

- subject: an incomplete second batch after the first
  kafka: drops it, and acknowledges the request
  raftlog: rejects both with `INVALID_RECORD`
  reason: acknowledged data must never be dropped
  matches:
    - {api: Produce, field: '.*-part_of_a_second_batch\b.*\.errorCode', kafka: NONE, raftlog: INVALID_RECORD, diverges: true}

- subject: a producer id without an epoch
  kafka: stores the batch
  raftlog: "`INVALID_RECORD`"
  reason: such a producer could not be fenced, and no client sends it
  matches:
    - {api: Produce, field: '.*-no_epoch\b.*\.errorCode', kafka: NONE|UNKNOWN_SERVER_ERROR, raftlog: INVALID_RECORD, diverges: true}

- subject: a timestamp below -1
  kafka: stores it, but returns `UNKNOWN_SERVER_ERROR` if it has to recompress the batch
  raftlog: stores it
  reason: the topic's codec should not decide whether a record is valid
  matches:
    - {api: Produce, field: '.*-negative_timestamp\b.*\.errorCode', kafka: UNKNOWN_SERVER_ERROR, raftlog: NONE, diverges: true}

- subject: "`compression.*.level` for a batch with more than 1 MiB of records"
  kafka: recompresses at that level
  raftlog: recompresses at the codec's default level if the topic's level is slower
  reason: one such batch could occupy a thread for minutes

- subject: more than 4 MiB of batches that wait for their partitions to be added to transactions
  kafka: lets them wait for the transaction coordinator
  raftlog: returns `NOT_ENOUGH_REPLICAS`, which clients retry, to those that have waited for a quarter to half a second
  reason: batches with unknown producer ids would hold the node's memory for requests

- subject: the delete horizon bit, and undefined bits, in a producer's batch
  kafka: stores them
  raftlog: clears them
  reason: compaction would remove the batch's tombstones before readers have seen them

# Reading, offsets and the order of requests

- subject: "`acks=1`, `acks=0`"
  kafka: responds when the leader has the batch in memory, or does not respond
  raftlog: waits for an fsync on a majority with `acks=1` too. With `acks=0` there is no response, and the connection is closed if the write failed
  reason: acknowledged means on disk on a majority

- subject: "`timeout_ms` of `Produce` and `DeleteRecords`"
  kafka: returns `REQUEST_TIMED_OUT` if replication takes longer
  raftlog: waits until a majority has the change, or the leader steps down
  reason: the batch would still be appended after the timeout, so a retry would duplicate it

- subject: batches that follow a batch rejected with a transient error, such as an election or a full disk
  kafka: accepts them once the error has cleared, so the retried batch is appended after them
  raftlog: rejects them too, until the producer has paused for 50 ms
  reason: this preserves the order of non-idempotent producers ([design](../design/kafka-listener.md#request-order))

- subject: a partition that appears twice in one `Produce` request
  kafka: appends the last batch, drops the other, and reports success
  raftlog: appends both batches, and returns a result for each; after 32 repetitions in a request, `INVALID_REQUEST`
  reason: acknowledged data must never be lost

- subject: leader epochs
  kafka: start at 0
  raftlog: start at 1, and may skip numbers
  reason: they are Raft terms

- subject: "`ListOffsets` (except for the earliest offset), `OffsetForLeaderEpoch`"
  kafka: are served by any broker that believes it is the leader
  raftlog: are served after a majority has confirmed the leader
  reason: a stale response from a deposed leader would make consumers skip or repeat records

- subject: "`ListOffsets` for the largest timestamp, if its record was deleted"
  kafka: returns the deleted record while its segment exists
  raftlog: returns the readable record with the largest timestamp
  reason: a consumer that seeks to a deleted offset resets its position

- subject: the last stable offset, if `DeleteRecords` has split a batch of an open transaction or a later one
  kafka: is the batch's first offset, which is deleted
  raftlog: is the log start offset
  reason: a consumer that seeks to a deleted offset resets its position

- subject: aborted transactions in a `Fetch` response
  kafka: may include transactions beyond the returned records. The list is null if the size limit leaves no room for records
  raftlog: include only transactions that begin before the end of the returned records. The list is empty instead of null
  reason: clients need no others, and treat null as empty
  matches:
    - {api: Fetch, request: 'isolationLevel=1', field: '.*\.abortedTransactions', kafka: 'null', raftlog: '\[]'}

- subject: size and wait time of a `Fetch` response
  kafka: returns up to 55 MiB, may end with a partial batch, and waits as long as requested
  raftlog: returns up to 8 MiB (`fetch.max.bytes`) and 2 MiB per partition, or one larger batch, and only whole batches. It waits for at most 1 MiB and 30 s
  reason: a node has a small heap, and proxies drop idle connections
  matches:
    # Where Kafka returns a partial batch, raftlog uses the remaining bytes for the next partition.
    - {api: Fetch, request: 'maxBytes=200,', field: '.*\.records\[#\d+]', kafka: absent, diverges: true}

- subject: "`socket.request.max.bytes`, `max.connections`"
  kafka: 100 MiB, and unlimited. Above a connection limit, new connections wait
  raftlog: 32 MiB, and as many as the heap and a quarter of the open file limit allow. A larger `Produce` request keeps its connection, and the batches that do not fit get a retriable error. Above a connection limit, an idle connection is closed for each new one
  reason: requests are held in the heap, and replicas need file descriptors

# Topics, settings and the cluster

- subject: "`__consumer_offsets`, `__transaction_state`"
  kafka: are internal topics that clients can read
  raftlog: has no such topics, and reserves the names. Tools that read commits from them, such as Burrow, find none
  reason: offsets and transactions are in the metadata group
  matches:
    - {api: Metadata|DescribeTopicPartitions, field: 'topics\[__(consumer_offsets|transaction_state|share_group_state)]', raftlog: absent}
    - {api: ListConfigResources, field: 'configResources\[__\w+]', raftlog: absent}
    - {api: ElectLeaders, field: 'replicaElectionResults\[__\w+]', raftlog: absent}
    - {api: DescribeLogDirs, field: 'results\[#0].topics\[__\w+]', raftlog: absent}

- subject: "`auto.create.topics.enable`"
  kafka: is true by default. An auto-created topic has one partition and one replica
  raftlog: is false by default, except with `raftlog local`. An auto-created topic has six partitions and three replicas
  reason: a mistyped name should not create a topic, and the defaults should survive the loss of a node

- subject: a Metadata request that creates a topic
  kafka: reports the topic as unknown, and the client retries
  raftlog: returns the topic and its leaders
  reason: the request waits for leaders anyway ([design](../design/kafka-listener.md#leaders-in-metadata))
  matches:
    - {api: Metadata, request: 'allowAutoTopicCreation=true|^Metadata v[0-3] ', field: 'topics\[[^]]*].errorCode', kafka: UNKNOWN_TOPIC_OR_PARTITION, raftlog: NONE, diverges: true}

- subject: replication factor
  kafka: is at most the number of brokers
  raftlog: is 1, 3 or 5. Any other gets `INVALID_REPLICATION_FACTOR`, also in a manual assignment or a reassignment
  reason: an even number of replicas tolerates no more failures than one replica fewer, and two replicas tolerate none

- subject: partitions on one node
  kafka: has no limit
  raftlog: rejects replicas beyond `max.replicas`, 2,400 by default, or beyond the resource limits of the process
  reason: each replica needs heap and file descriptors, and all nodes of a topic would run out of them at the same time

- subject: "`CreateTopics` and `CreatePartitions`"
  kafka: assigns the leaders, and responds before the replicas are open
  raftlog: responds when the leaders are elected. If that takes longer than the request's timeout, as it may for hundreds of partitions, it returns `REQUEST_TIMED_OUT`, and the partitions exist
  reason: clients expect a new partition to have a leader, and a leader is elected by its replicas

- subject: "`min.insync.replicas`"
  kafka: is 1 by default, and can require all replicas
  raftlog: is always a majority. A value above the majority is rejected
  reason: Raft commits with a majority ([design](../design/kafka-listener.md#topic-settings))
  matches:
    - {api: CreateTopics|DescribeConfigs, field: '.*configs\[min.insync.replicas].configSource', kafka: '3', raftlog: '5'}
    - {api: DescribeConfigs, field: '.*configs\[min.insync.replicas].synonyms\[.*'}

- subject: "`unclean.leader.election.enable=true`, unclean elections"
  kafka: can elect a replica that lacks acknowledged records
  raftlog: rejects both
  reason: acknowledged records would be lost
  matches:
    - {api: CreateTopics|AlterConfigs|IncrementalAlterConfigs, request: '(?i)unclean.leader.election.enable[^}]*value=\W*true', field: '.*\.errorCode', raftlog: INVALID_CONFIG, diverges: true}

- subject: "`preallocate`, `index.interval.bytes`, `file.delete.delay.ms`"
  kafka: applies them
  raftlog: accepts their defaults and any shorter delay. Other values get `INVALID_CONFIG`; MirrorMaker leaves them out with `config.properties.exclude`
  reason: the files are handled differently, and a response cannot carry a warning
  matches:
    - {api: CreateTopics|AlterConfigs|IncrementalAlterConfigs, request: 'name=\W?(preallocate|index.interval.bytes|file.delete.delay.ms)', field: '.*\.errorCode', raftlog: INVALID_CONFIG, diverges: true}

- subject: "`segment.bytes`"
  kafka: is 1 GiB by default, and at most 2 GiB
  raftlog: is 128 MiB by default. Values above 1 GiB are accepted, but segments roll at 1 GiB
  reason: retention and compaction work on whole segments, so smaller segments make them more precise
  matches:
    - {api: CreateTopics|DescribeConfigs, field: '.*configs\[segment.bytes](.synonyms\[log.segment.bytes])?.value', kafka: '1073741824', raftlog: '134217728'}

- subject: broker settings
  kafka: has about 340, many of them dynamic
  raftlog: reports the node's own settings, and Kafka's where they apply. The cluster-wide defaults for topic settings, the log levels and each node's replication throttles (64 KiB/s or more) are dynamic, and the others are read-only
  reason: a node's settings are in its configuration file
  matches:
    - {api: DescribeConfigs, request: 'resourceType=4,', field: 'results\[1(#\d)?].configs\[[^]]*].(readOnly|configSource)'}
    - {api: DescribeConfigs, request: 'resourceType=8,', field: 'results\[1(#\d)?].configs\[root].value'}
    - {api: IncrementalAlterConfigs, request: 'resourceType=(4|16),(?!.*log.retention.ms)', field: 'responses\[[^]]*].errorCode', raftlog: INVALID_REQUEST}

- subject: documentation of settings
  kafka: has its own texts
  raftlog: has different texts
  reason: they describe what a setting does in raftlog
  matches:
    - {api: DescribeConfigs, request: 'includeDocumentation=true', field: '.*\.documentation', raftlog: '(?!null$).+'}

- subject: feature levels
  kafka: supports a range for each feature, and `kafka-features` selects the level
  raftlog: has one level each of `metadata.version` (4.4-IV0), `group.version`, `share.version` (1), `streams.version` and `transaction.version` (2, KIP-890)
  reason: raftlog's own formats follow the [cluster level](../how-to/upgrade.md)
  matches:
    - {api: ApiVersions, field: 'finalizedFeaturesEpoch|supportedFeatures\[[^]]*].minVersion'}
    - {api: ApiVersions, field: '(supported|finalized)Features\[(kraft|eligible.leader.replicas).version]', raftlog: absent}
    - {api: ApiVersions, field: '(supported|finalized)Features\[metadata.version].m(in|ax)Version(Level)?', kafka: '33', raftlog: '31'}
    - {api: ApiVersions, field: '(supported|finalized)Features\[share.version].m(in|ax)Version(Level)?', kafka: '2', raftlog: '1'}
    - {api: ApiVersions, request: '^ApiVersions v3 ', field: 'supportedFeatures\[(group|share|streams|transaction).version]', kafka: absent}

- subject: fenced brokers in `DescribeCluster`
  kafka: are those whose session with the controller has expired, with their registered addresses
  raftlog: are the nodes that the responding node suspects. If it has had no heartbeat from one since it started, the port is -1
  reason: only heartbeats carry the addresses of Kafka listeners

- subject: the controller quorum
  kafka: is a set of processes that `kafka-metadata-quorum` describes and changes
  raftlog: is the metadata group, in which three or five nodes vote. It is described with its own offsets and addresses, and cannot be changed this way, nor with `UnregisterController`
  reason: the cluster chooses its voters by itself
  matches:
    - {api: DescribeQuorum, field: '.*\.(highWatermark|logEndOffset|replicaDirectoryId|leaderEpoch)|nodes\[#0].listeners\[\w+]'}

- subject: DescribeTopicPartitions for an empty name
  kafka: fails the whole request with `UNKNOWN_SERVER_ERROR`
  raftlog: returns `INVALID_TOPIC_EXCEPTION` for that name, and describes the other topics
  reason: a bug in Kafka
  matches:
    - {api: DescribeTopicPartitions, request: '\{name=}', field: '.*'}

- subject: AlterConfigs that names a resource twice
  kafka: never responds
  raftlog: returns `INVALID_REQUEST`
  reason: a bug in Kafka

- subject: racks, fetching from followers
  kafka: places replicas by `broker.rack`. With `replica.selector.class`, the leader sends consumers to a follower in their rack (KIP-392). Any follower serves fetches
  raftlog: places replicas by `node.rack`, and needs no selector. A follower serves only consumers of its rack, while the leader keeps it selected. It returns `NOT_LEADER_OR_FOLLOWER` otherwise, and for an offset that it lacks
  reason: a follower that lags or is cut off never stalls or resets a consumer

- subject: listeners
  kafka: has any number, each with its own security protocol
  raftlog: has up to four for Kafka clients on each node, in `kafka.listen`. The cluster's security mode decides whether they require TLS and a login. One with `security=proxy` has only the login, and one with `security=off` has neither
  reason: clients can move to TLS without a new address

- subject: a token or certificate with the name of a SCRAM user
  kafka: is that user
  raftlog: is refused, unless the user is [external](../how-to/security.md#your-own-identities)
  reason: a foreign identity named `admin` must not inherit the rules of the built-in one

- subject: log directories
  kafka: has any number per broker
  raftlog: has one, the node's data directory
  reason: a node keeps all its replicas together
  matches:
    - {api: DescribeLogDirs, field: 'results\[#0].(logDir|usableBytes)'}

- subject: client metrics, delegation tokens, Kerberos, descriptions of topologies (KIP-1331)
  kafka: supports them
  raftlog: responds like a Kafka broker with these features disabled
  reason: not built

# Queues

- subject: the assignment of a share group
  kafka: spreads the members over the partitions, at most once in `share.assignment.interval.ms`, which is 1,000
  raftlog: assigns at once, and gives each of Kafka's consumers the partitions of as few leaders as possible. The SDK's workers get all partitions. The assignor is named `by-leader`
  reason: the consumer fetches from all its leaders at once, and the locks of what it cannot begin would expire
  matches:
    - {api: ShareGroupDescribe, field: 'groups\[[^]]*].assignorName', kafka: simple, raftlog: by-leader}
    - {api: DescribeConfigs, field: '.*configs\[share.assignment.interval.ms].*value', kafka: '1000', raftlog: '0'}

- subject: '`share.partition.max.record.locks`'
  kafka: bounds the distance from the oldest unfinished record
  raftlog: bounds the number of records in flight
  reason: a slow record holds up no other ([design](../design/queues.md))

- subject: a batch of 100 records that was released three times
  kafka: delivers 50 of them next
  raftlog: "does the same, and halves the rest again in each further response: 25, 12 and so on"
  reason: a record that crashes its workers takes fewer others with it

- subject: the last delivery of a record
  kafka: is alone in its partition's response, unless the delivery limit is 2
  raftlog: is the only record that its worker holds, with any limit
  reason: a record that crashes its workers takes no other with it

- subject: the records in flight when a partition's leader changes
  kafka: delivers them again at once, with the same delivery count
  raftlog: leaves them to their workers for one lock duration, and then delivers them with the next count. The lost delivery does not count towards the limit
  reason: a job that is still running is not started a second time

- subject: '`share.delivery.delay.ms`'
  kafka: has no such setting
  raftlog: holds each record of the queue back for this long after its timestamp
  reason: jobs that must wait need no second system
  matches:
    - {api: DescribeConfigs, field: '.*configs\[share.delivery.delay.ms]', kafka: absent}

- subject: acknowledging a finished record again
  kafka: fails with `INVALID_RECORD_STATE` while an older record is unfinished, and succeeds afterwards
  raftlog: succeeds for an accept or a reject, unless a dead record is accepted
  reason: a retry is safe, and no state is kept for finished records
  matches:
    - {api: ShareAcknowledge, request: 'firstOffset=7, lastOffset=7,', field: '.*partitions\[0].errorCode', kafka: INVALID_RECORD_STATE, raftlog: NONE}

- subject: a member of a share group that may describe a topic, but not read it
  kafka: creates the group's state in the topic, and fails with `TOPIC_AUTHORIZATION_FAILED` when it fetches
  raftlog: creates none. If there is none, its second heartbeat gets that error
  reason: a partition has at most 100 queues

- subject: dead letter topics (KIP-1191)
  kafka: writes the records that a share group gives up to the topic in `errors.deadletterqueue.topic.name`
  raftlog: does not. The `errors.deadletterqueue.*` settings of a group, and `errors.deadletterqueue.group.enable=true` on a topic, get `INVALID_CONFIG`
  reason: not built. A queue keeps its [dead records](../how-to/queues.md) in their partition, and the SDK's workers can write [dead letters](../how-to/sdk.md#dead-letters)
  matches:
    - {api: DescribeConfigs, request: 'resourceType=32,', field: '.*configs\[errors.deadletterqueue.(topic.name|copy.record.enable)]', raftlog: absent}
    - {api: CreateTopics|AlterConfigs|IncrementalAlterConfigs, request: 'name=\W?errors.deadletterqueue', field: '.*\.errorCode', raftlog: INVALID_CONFIG, diverges: true}

- subject: a share session
  kafka: belongs to a group and a member
  raftlog: belongs to a user and a connection too. A fetch for a group that does not exist gets `UNKNOWN_TOPIC_OR_PARTITION`
  reason: no user can release the records of another

- subject: a reset of a share group beyond the log
  kafka: stores the offset
  raftlog: takes the nearest end of the log
  reason: records that are written later would be skipped in silence

# Security

- subject: quotas
  kafka: also enforces `request_percentage`, `controller_mutation_rate` and quotas for IP addresses
  raftlog: enforces `producer_byte_rate` and `consumer_byte_rate`. It stores and lists the other two, and refuses quotas for IP addresses
  reason: each user has a share of a node's [budgets](../design/budgets.md) instead

- subject: an ACL that no request can match
  kafka: stores it
  raftlog: "refuses it with `INVALID_REQUEST`: an unknown type of principal, a subject that no login has, a host that is no IP address, an illegal topic name, or an operation that the resource lacks"
  reason: a rule that seems to deny must deny

- subject: address ranges in ACLs (KIP-1276)
  kafka: takes a host such as `10.0.0.0/8`
  raftlog: refuses it with `INVALID_REQUEST`. A host is one IP address, or `*`
  reason: not built

- subject: number and names of users, ACLs and quotas
  kafka: has no limit on their numbers, and takes any name
  raftlog: has at most 10,000 users, 20,000 ACLs and 10,000 quotas. A name has at most 255 bytes and no control characters, and no user is named `*` or `ANONYMOUS`
  reason: every node has them in its heap, and one name must not pass for another

- subject: the fetch session of another user
  kafka: serves or closes it for anybody who has its id
  raftlog: treats it as unknown
  reason: a session names topics, and its id can be guessed

- subject: names in lists
  kafka: shows all groups, log directories, reassignments, elections and config resources to a user with a permission on the cluster, and the topics of a classic group to anyone who may describe the group
  raftlog: leaves out every topic and group that the user may not describe
  reason: a name can be a secret ([design](../design/security.md#permissions-on-kafkas-port))

- subject: topics that a classic consumer may not describe
  kafka: accepts them in its subscription, and in the assignments of a group's leader
  raftlog: leaves them out of the subscription, and returns `TOPIC_AUTHORIZATION_FAILED` to a leader that assigns one
  reason: an assignment would tell whether a guessed topic exists ([design](../design/security.md#permissions-on-kafkas-port))

- subject: a batch without a transaction that has the producer id of a transactional producer, or a transactional id of the SDK
  kafka: needs only Write on the topic, or on the id
  raftlog: also needs Write on the transactional id that owns the producer id, or Read on the SDK member's group
  reason: otherwise one user could fence the producer of another

- subject: a batch without a transaction whose producer id was not issued to its user's idempotent producer
  kafka: accepts it
  raftlog: refuses it with `CLUSTER_AUTHORIZATION_FAILED`. In a secured cluster, producer ids use all 63 bits
  reason: the owner's next batch would be dropped as a duplicate

- subject: "`DescribeAcls` with only Describe on the cluster"
  kafka: lists all ACLs
  raftlog: lists those that apply to the caller. The others need DescribeConfigs or Alter on the cluster
  reason: every monitoring system has Describe

- subject: "`DeleteAcls`, a new ACL that denies, or the deletion of a credential, while a node does not confirm it"
  kafka: succeeds
  raftlog: stores the change, but returns `REQUEST_TIMED_OUT`, unless that node has been silent for 70 s
  reason: the node may still allow the access

- subject: ClusterAction on the cluster
  kafka: allows replica fetches, `OffsetForLeaderEpoch`, `WriteTxnMarkers` and the requests for the state of share groups
  raftlog: allows nothing
  reason: nodes are no users

# Groups

- subject: committed offsets of a group without members
  kafka: are deleted after `offsets.retention.minutes`
  raftlog: are kept at least that long, and are then evicted only when groups use half of a limit. The retention time in a commit (versions 2 to 4) is ignored
  reason: an application that was stopped for a week must not skip records ([design](../design/coordinators.md#limits-and-eviction))

- subject: number of groups, committed offsets and members
  kafka: has no limit
  raftlog: "`group.max.groups`, `group.max.offsets`, `group.max.members`. With 4 GiB of heap they are 140,000, 700,000 and 100,000. Exceeding one of the first two returns `COORDINATOR_LOAD_IN_PROGRESS`, which clients retry. About 30 offsets of an idle group count as one"
  reason: all of them are in memory

- subject: group requests on which the coordinator fails
  kafka: returns `UNKNOWN_SERVER_ERROR`, or closes the connection
  raftlog: returns `STREAMS_INVALID_TOPOLOGY` for a topology with repeated entries or invalid indexes; `INVALID_REQUEST` for repeated tags or tasks, and for a member id that would be too long; `UNKNOWN_MEMBER_ID` for an `OffsetFetch` with an epoch and no member id; `COORDINATOR_LOAD_IN_PROGRESS` for the upgrade of a classic group that has no protocol yet, and `GROUP_ID_NOT_FOUND` if its assignments overlap or name partitions that do not exist. A streams member with an endpoint gets the usual status while topics are missing
  reason: the error names the cause

- subject: rebalance timeout of a static member of a classic group
  kafka: takes any value
  raftlog: raises it to at least one second
  reason: the timer repeats until the member's session expires, and would keep the coordinator busy

- subject: memory of groups
  kafka: has no limit
  raftlog: returns `COORDINATOR_LOAD_IN_PROGRESS` for new groups and members above `group.max.bytes`, which follows the heap, and `POLICY_VIOLATION` for a member with more than 1 MiB of metadata. A streams group has at most 1,000 subtopologies and 100,000 tasks, where a task counts once for each of its source topics. A subtopology id has at most 255 characters. The offsets of tasks in a heartbeat, which advise the assignor, are dropped above half of `group.max.bytes`
  reason: members choose the size of their subscriptions and metadata

- subject: "`group.initial.rebalance.delay.ms`, `consumer.assignment.interval.ms`"
  kafka: 3000 and 1000 by default
  raftlog: 500 and 0 by default
  reason: a new member gets its partitions sooner
  matches:
    - {api: DescribeConfigs, field: '.*configs\[consumer\.assignment\.interval\.ms]\.(synonyms\[.*]\.)?value', kafka: '1000', raftlog: '0'}

- subject: "`streams.assignor.name`, `streams.rack.aware.assignment.tags`, and the internal settings of groups"
  kafka: accepts them, for assignors that are plugins and for warm-up tasks
  raftlog: refuses them with `INVALID_CONFIG`, and does not list them
  reason: they would have no effect. Kafka's only built-in assignor, `sticky`, uses no tags and assigns no warm-up tasks
  matches:
    - {api: DescribeConfigs, field: '.*configs\[streams.(assignor.name|rack.aware.assignment.tags)]', raftlog: absent}

- subject: group coordinators
  kafka: are spread over the brokers
  raftlog: one node coordinates all groups
  reason: groups are in the metadata group ([design](../design/coordinators.md#consumer-groups))

# Producers and transactions

- subject: "`transaction.max.timeout.ms`"
  kafka: is 15 minutes by default
  raftlog: is one hour by default
  reason: Flink's exactly-once sink requests one hour by default

- subject: unused transactional ids
  kafka: keeps all for seven days
  raftlog: keeps them as long, up to `transactional.ids.max.bytes`, which by default is about 170,000 ids with 4 GiB of heap, and 7,000 with 384 MiB. Above that, the oldest ids of the Flink job with the most ids are evicted
  reason: every node has them in its heap ([design](../design/coordinators.md#expiration))

- subject: producers of a partition
  kafka: tracks any number, each for a day
  raftlog: evicts the longest idle if the heap is scarce or there are more than 65,536, but none within 15 minutes. Then it throttles the user who holds most. `DescribeProducers` lists open transactions, and the latest 50,000 others in a response
  reason: they are in the heap and in each checkpoint ([design](../design/write-path.md#producer-state))

- subject: an unknown producer whose batch has a sequence above 0
  kafka: accepts the batch
  raftlog: returns `NOT_ENOUGH_REPLICAS`, and accepts the retry of the producer's earliest batch
  reason: the batch may have overtaken an earlier one ([design](../design/kafka-listener.md#unknown-producers))
  matches:
    - {api: Produce, request: 'baseSequence=[1-9]', field: '.*\.errorCode', kafka: NONE|OUT_OF_ORDER_SEQUENCE_NUMBER, raftlog: NOT_ENOUGH_REPLICAS, diverges: true}

- subject: transaction markers
  kafka: have no header
  raftlog: have the header `raftlog.transaction`. Clients do not expose markers to applications
  reason: the header records where the transaction began ([design](../design/coordinators.md#in-the-partition))
  matches:
    - {api: Fetch, field: '.*\.headers', kafka: '\[]', raftlog: '\[raftlog\.transaction=.*'}

- subject: the coordinator epoch in markers and in `DescribeProducers`
  kafka: counts the elections of the transaction's coordinator
  raftlog: is 0, and -1 for a producer whose transaction is open
  reason: the epoch fences former coordinators, which the metadata group does already
  matches:
    - {api: DescribeProducers, field: '.*\.coordinatorEpoch', kafka: '\d+', raftlog: '0|-1'}
    - {api: Fetch, field: '.*\.value', kafka: '0x0000\p{XDigit}{8}', raftlog: '0x000000000000'}

- subject: the retry of a batch that was already appended
  kafka: recognizes a producer's last 5 batches, and returns the batch's timestamp as the append time
  raftlog: recognizes the last 16, and returns no append time
  reason: the SDK keeps more batches in flight, and only their offsets are stored
  matches:
    - {api: Produce, request: 'baseSequence=\d', field: '.*\.logAppendTimeMs', kafka: '\d+', raftlog: '-1'}

- subject: "`TxnOffsetCommit` with an empty transactional id"
  kafka: accepts the offsets, which then stay pending forever
  raftlog: returns `INVALID_REQUEST`, as for all other requests with an empty id
  reason: consumers that require stable offsets would wait forever
  matches:
    - {api: TxnOffsetCommit, request: 'transactionalId=,', field: '.*\.errorCode', raftlog: INVALID_REQUEST, diverges: true}

- subject: a producer whose open transaction was aborted by its successor
  kafka: lets it bump its epoch until the successor has retried `InitProducerId`
  raftlog: fences it at once
  reason: a replaced producer must not continue ([design](../design/coordinators.md#transactions))
  matches:
    - {api: EndTxn, request: '^EndTxn v5 ', field: errorCode, kafka: NONE|INVALID_TXN_STATE, raftlog: PRODUCER_FENCED, diverges: true}
    - {api: InitProducerId, request: 'producerEpoch=\d', field: errorCode, kafka: NONE, raftlog: PRODUCER_FENCED|INVALID_PRODUCER_EPOCH, diverges: true}

- subject: "`InitProducerId` with a wrong epoch, while a transaction is open"
  kafka: aborts that transaction first
  raftlog: fences the caller, and leaves the transaction open
  reason: a replaced producer must not affect its successor
  matches:
    - {api: InitProducerId, request: 'producerEpoch=\d', field: errorCode, kafka: CONCURRENT_TRANSACTIONS, raftlog: PRODUCER_FENCED|INVALID_PRODUCER_EPOCH, diverges: true}

- subject: "`Produce` or `TxnOffsetCommit` with the transactional id of another producer"
  kafka: checks the id only for a transaction's first batch in a partition, and for its first offsets
  raftlog: always returns `INVALID_PRODUCER_ID_MAPPING`
  reason: no client sends it, and one rule is simpler than two
  matches:
    - {api: Produce|TxnOffsetCommit, request: 'transactionalId=run\d+-unknown', field: '.*\.errorCode', raftlog: INVALID_PRODUCER_ID_MAPPING, diverges: true}

- subject: a batch with the next sequence, after a batch that was rejected for being outside a transaction
  kafka: returns `OUT_OF_ORDER_SEQUENCE_NUMBER` if the rejected batch had a lower sequence, even if it was a delayed duplicate
  raftlog: accepts it
  reason: it directly follows the producer's last appended batch, so nothing is reordered
  matches:
    - {api: Produce, request: 'transactionalId=run\d+-txn.*baseSequence=[1-9]', field: '.*\.errorCode', kafka: OUT_OF_ORDER_SEQUENCE_NUMBER, raftlog: NONE, diverges: true}

- subject: a transactional batch whose epoch is fenced by the partition, but not by the coordinator
  kafka: rejects it
  raftlog: rejects it too, but adds the partition to the transaction, which later writes a marker there
  reason: the partition is added before it validates the batch. Consumers skip a marker without records

- subject: offsets in `DescribeTransactions`
  kafka: shows a partition of `__consumer_offsets` if the transaction has offsets
  raftlog: shows only the partitions with records
  reason: there is no such topic
  matches:
    - {api: DescribeTransactions, field: '.*\.topics\[__consumer_offsets]', raftlog: absent}

- subject: "`WriteTxnMarkers`, `kafka-transactions.sh abort`"
  kafka: writes any marker to the given partitions
  raftlog: aborts an open transaction in all its partitions, and rejects all other markers, including commits
  reason: a marker in only one partition would break the transaction's atomicity
  matches:
    - {api: WriteTxnMarkers, field: '.*\.errorCode', kafka: NONE|INVALID_PRODUCER_EPOCH|UNKNOWN_SERVER_ERROR, raftlog: INVALID_TXN_STATE|INVALID_PRODUCER_EPOCH|CLUSTER_AUTHORIZATION_FAILED}

- subject: "`AddPartitionsToTxn` from version 4"
  kafka: serves it to other brokers, and to anyone if there are no ACLs
  raftlog: returns `CLUSTER_AUTHORIZATION_FAILED`, as Kafka does with ACLs
  reason: no client sends it, and nodes do not need it
  matches:
    - {api: AddPartitionsToTxn, request: '^AddPartitionsToTxn v[45] ', field: 'errorCode|resultsByTransaction.*'}

# End of the list
