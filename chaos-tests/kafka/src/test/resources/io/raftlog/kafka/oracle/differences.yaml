# What raftlog's Kafka port does differently from Kafka, on purpose. The comparison with a real Kafka fails on any other
# difference, and docs/kafka.md prints this list (KnownDifferencesTest).
#
#   subject, kafka, raftlog, reason   the cells of the page's table, in Markdown
#   matches                           how the difference shows in the comparison; none if one node cannot show it
#     api        the request's name, such as Fetch
#     field      the path in the response, such as topics[orders].partitions[0].errorCode; empty for all of it
#     kafka      Kafka's value, and
#     raftlog    raftlog's; "absent" for a missing element, "connection closed" for a missing response
#     request    searched for in the printed request, such as "Fetch v12 {maxWaitMs=0, ..}"
#     diverges   the brokers' states differ from here on, so the rest of the run is not compared
#
# All but the last are regular expressions. A match is as narrow as it can be.

# All requests

- subject: error messages
  kafka: has its own words, or none
  raftlog: has the same error codes, with other words
  reason: a message names the command or setting that helps here
  matches:
    - {api: '.*', field: '(.*\.)?(errorMessage|batchIndexErrorMessage)'}

# Record batches

- subject: the largest batch
  kafka: is what `max.message.bytes` says, and has any size before compression
  raftlog: has 16 MiB, and 64 MiB before compression, whatever the setting says. A larger one gets `MESSAGE_TOO_LARGE`
  reason: a batch is one Raft entry, and compaction and raftlog's own consumer hold all its records in memory
  matches:
    - {api: Produce, field: '.*-limit_(batch|records)\b.*\.errorCode', kafka: NONE, raftlog: MESSAGE_TOO_LARGE, diverges: true}

- subject: a batch larger than `segment.bytes`
  kafka: "`RECORD_LIST_TOO_LARGE`"
  raftlog: stores it in a segment of its own
  reason: each replica chooses where its segments end, so the setting need not limit a batch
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
  kafka: stores it as it is
  raftlog: numbers its records from 0, as Kafka does when it compresses a batch again
  reason: readers would get an offset twice, or skip records
  matches:
    - {api: Fetch, field: '.*-offset_deltas\b.*\.records\[.*]\.offset', diverges: true}

- subject: a compressed record whose length field is wrong
  kafka: stores it, and consumers fail there
  raftlog: "`INVALID_RECORD`"
  reason: one faulty producer must not stop all readers
  matches:
    - {api: Produce, field: '.*-record_length\b.*\.errorCode', kafka: NONE, raftlog: INVALID_RECORD, diverges: true}

- subject: an incomplete second batch behind the first
  kafka: drops it, and acknowledges the request
  raftlog: refuses both with `INVALID_RECORD`
  reason: nothing that is acknowledged may be dropped
  matches:
    - {api: Produce, field: '.*-part_of_a_second_batch\b.*\.errorCode', kafka: NONE, raftlog: INVALID_RECORD, diverges: true}

- subject: a producer id without an epoch
  kafka: stores the batch
  raftlog: "`INVALID_RECORD`"
  reason: such a producer could not be fenced, and no client sends it
  matches:
    - {api: Produce, field: '.*-no_epoch\b.*\.errorCode', kafka: NONE|UNKNOWN_SERVER_ERROR, raftlog: INVALID_RECORD, diverges: true}

- subject: a timestamp below -1
  kafka: stores it, but answers `UNKNOWN_SERVER_ERROR` if it must compress the batch again
  raftlog: stores it
  reason: the topic's codec should not decide whether a record is valid
  matches:
    - {api: Produce, field: '.*-negative_timestamp\b.*\.errorCode', kafka: UNKNOWN_SERVER_ERROR, raftlog: NONE, diverges: true}

- subject: the delete horizon bit, and undefined bits, in a producer's batch
  kafka: stores them
  raftlog: clears them
  reason: compaction would remove the batch's tombstones before readers have seen them

# Reading, offsets and the order of requests

- subject: "`acks=1`, `acks=0`"
  kafka: answers when the leader has the batch in memory, or not at all
  raftlog: waits for a majority of the disks with `acks=1` too. With `acks=0` the client gets no answer, and its connection is closed if the write failed
  reason: acknowledged means on disk on a majority

- subject: "`timeout_ms` of `Produce` and `DeleteRecords`"
  kafka: answers `REQUEST_TIMED_OUT` if the followers take longer
  raftlog: waits until a majority has the change, or the leader steps down
  reason: the batch would still be appended, and its retry a second time

- subject: batches that follow one refused for a passing reason, such as an election or a full disk
  kafka: takes them once the reason has passed, so that the retry lands behind them
  raftlog: refuses them too, until the producer has paused for 50 ms
  reason: producers without idempotence keep their order ([design](design/kafka-listener.md#request-order))

- subject: a partition that is named twice in one `Produce` request
  kafka: appends the last batch, drops the other, and reports success
  raftlog: appends both, and answers for each
  reason: nothing that is acknowledged may be lost

- subject: leader epochs
  kafka: begin with 0
  raftlog: begin with 1, and may leave out numbers
  reason: they are Raft terms

- subject: "`ListOffsets` (but for the earliest offset), `OffsetForLeaderEpoch`"
  kafka: are answered by a broker that takes itself for the leader
  raftlog: are answered once a majority has confirmed the leader
  reason: a deposed leader's answer would make consumers skip or repeat records

- subject: "`ListOffsets` for the largest timestamp, if its record was deleted"
  kafka: names the deleted record while its segment exists
  raftlog: names the record with the largest timestamp that can be read
  reason: a consumer that seeks to a deleted offset resets its position

- subject: the last stable offset, if `DeleteRecords` has split a batch of an open transaction or a later one
  kafka: is the batch's first offset, which is deleted
  raftlog: is the log's start offset
  reason: a consumer that seeks to a deleted offset resets its position

- subject: aborted transactions in a `Fetch` response
  kafka: may name some beyond the records that it returns, and has null where it returns none for lack of room
  raftlog: names those that begin before the end of its records, and has an empty list there
  reason: clients need no more, and take null for empty
  matches:
    - {api: Fetch, request: 'isolationLevel=1', field: '.*\.abortedTransactions', kafka: 'null', raftlog: '\[]'}

- subject: size and delay of a `Fetch` response
  kafka: has up to 55 MiB, may end within a batch, and waits as long as the request says
  raftlog: has up to 8 MiB (`fetch.max.bytes`) and 2 MiB of a partition, or one larger batch, and only whole batches. It waits for at most 1 MiB and 30 s
  reason: a node has a small heap, and proxies drop silent connections
  matches:
    # The room that Kafka fills with a part of a batch goes to the next partition.
    - {api: Fetch, request: 'maxBytes=200,', field: '.*\.records\[#\d+]', kafka: absent, diverges: true}

- subject: "`socket.request.max.bytes`, `max.connections`"
  kafka: 100 MiB, and no limit. Beyond a limit, new connections wait
  raftlog: 32 MiB, and half of the limit of open files or what the heap allows. Beyond it, new connections are closed
  reason: requests are held in the heap, and replicas need files

# Topics, settings and the cluster

- subject: "`__consumer_offsets`, `__transaction_state`"
  kafka: are internal topics that clients can read
  raftlog: has no such topics, and the names are reserved. Tools that read commits from there, such as Burrow, find none
  reason: offsets and transactions are in the metadata group
  matches:
    - {api: Metadata|DescribeTopicPartitions, field: 'topics\[__(consumer_offsets|transaction_state|share_group_state)]', raftlog: absent}
    - {api: ListConfigResources, field: 'configResources\[__\w+]', raftlog: absent}
    - {api: ElectLeaders, field: 'replicaElectionResults\[__\w+]', raftlog: absent}
    - {api: DescribeLogDirs, field: 'results\[#0].topics\[__\w+]', raftlog: absent}

- subject: "`auto.create.topics.enable`"
  kafka: is true by default. Such a topic has one partition and one replica
  raftlog: is false by default, except with `raftlog local`. Such a topic has six partitions and three replicas
  reason: a mistyped name should not make a topic, and the defaults should survive the loss of a node

- subject: a Metadata request that creates a topic
  kafka: answers that the topic is unknown; the client asks again
  raftlog: answers with the topic and its leaders
  reason: it waits for the leaders anyway ([design](design/kafka-listener.md#leaders-in-metadata))
  matches:
    - {api: Metadata, request: 'allowAutoTopicCreation=true|^Metadata v[0-3] ', field: 'topics\[[^]]*].errorCode', kafka: UNKNOWN_TOPIC_OR_PARTITION, raftlog: NONE, diverges: true}

- subject: replication factor
  kafka: is any number up to that of the brokers, and a reassignment can change it
  raftlog: is 1, 3 or 5 for good. 2 becomes 3, or 1 with fewer than three nodes; 4 becomes 5 if there are five. Assigned replicas are completed in the same way
  reason: an even number survives no more failures than the odd one below it, and a majority of two is both

- subject: partitions on one node
  kafka: has no limit
  raftlog: refuses more than `max.replicas`, 2,000 by default, or than the limits of the node's process allow
  reason: each replica takes threads and files, and all nodes of a topic would run out of them together

- subject: "`min.insync.replicas`"
  kafka: is 1 by default, and can be all replicas
  raftlog: is a majority, whatever it says. A value that asks for more replicas is refused
  reason: Raft commits with a majority ([design](design/kafka-listener.md#topic-settings))
  matches:
    - {api: CreateTopics|DescribeConfigs, field: '.*configs\[min.insync.replicas].configSource', kafka: '3', raftlog: '5'}
    - {api: DescribeConfigs, field: '.*configs\[min.insync.replicas].synonyms\[.*'}

- subject: "`unclean.leader.election.enable=true`, unclean elections"
  kafka: lets a replica lead that lacks acknowledged records
  raftlog: takes the setting without effect, and refuses the election
  reason: acknowledged records would be lost

- subject: "`flush.*`, `local.retention.*`, `segment.jitter.ms`, …"
  kafka: acts on them
  raftlog: takes and shows them without effect; [the configuration](configuration.md) names all
  reason: every record is on disk when it is acknowledged, and the files are handled differently

- subject: "`segment.bytes`"
  kafka: is 1 GiB by default, and at most 2 GiB
  raftlog: is 128 MiB by default. More than 1 GiB is taken, and segments end at 1 GiB
  reason: retention and compaction work on whole segments, and follow more closely with smaller ones
  matches:
    - {api: CreateTopics|DescribeConfigs, field: '.*configs\[segment.bytes](.synonyms\[log.segment.bytes])?.value', kafka: '1073741824', raftlog: '134217728'}

- subject: settings of brokers
  kafka: has some 340, and many can be changed while it runs
  raftlog: shows the node's own, and those of Kafka that have a meaning here. All are read-only; the levels of loggers can be changed
  reason: a node's settings are in its configuration file
  matches:
    - {api: DescribeConfigs, request: 'resourceType=4,', field: 'results\[1(#\d)?].configs\[[^]]*].(readOnly|configSource)'}
    - {api: DescribeConfigs, request: 'resourceType=8,', field: 'results\[1(#\d)?].configs\[root].value'}
    - {api: IncrementalAlterConfigs, request: 'resourceType=(4|16),', field: 'responses\[[^]]*].errorCode', raftlog: INVALID_REQUEST}

- subject: "`--throttle` of `kafka-reassign-partitions`"
  kafka: limits one reassignment
  raftlog: is refused, and nothing is moved. Leave it out
  reason: "`seed.max.bytes.per.second` in [each node's configuration](configuration.md) limits all moves together"

- subject: documentation of settings
  kafka: has its own words
  raftlog: has other words
  reason: they say what a setting does here
  matches:
    - {api: DescribeConfigs, request: 'includeDocumentation=true', field: '.*\.documentation', raftlog: '(?!null$).+'}

- subject: feature levels
  kafka: supports ranges of them, which `kafka-features` moves in
  raftlog: has one level each of `metadata.version` (that of Kafka 4.3), `group.version`, `streams.version` and `transaction.version`
  reason: raftlog's own formats follow the [cluster level](operations.md#upgrade)
  matches:
    - {api: ApiVersions, field: 'finalizedFeaturesEpoch|supportedFeatures\[[^]]*].minVersion'}
    - {api: ApiVersions, field: '(supported|finalized)Features\[(kraft|share|eligible.leader.replicas).version]', raftlog: absent}
    - {api: ApiVersions, request: '^ApiVersions v3 ', field: 'supportedFeatures\[(group|streams|transaction).version]', kafka: absent}

- subject: the quorum of controllers
  kafka: is a set of processes that `kafka-metadata-quorum` describes and changes
  raftlog: is the metadata group, in which every node votes. It is described with its own offsets and addresses, and cannot be changed this way
  reason: nodes become voters when they join, and cease to be when they are removed
  matches:
    - {api: DescribeQuorum, field: '.*\.(highWatermark|logEndOffset|replicaDirectoryId|leaderEpoch)|nodes\[#0].listeners\[\w+]'}

- subject: DescribeTopicPartitions for an empty name
  kafka: fails the whole request with `UNKNOWN_SERVER_ERROR`
  raftlog: answers `INVALID_TOPIC_EXCEPTION` for that name, and describes the others
  reason: a bug of Kafka
  matches:
    - {api: DescribeTopicPartitions, request: '\{name=}', field: '.*'}

- subject: AlterConfigs that names a resource twice
  kafka: never responds
  raftlog: answers `INVALID_REQUEST`
  reason: a bug of Kafka

- subject: racks, fetching from followers
  kafka: places replicas by `broker.rack`, and can let consumers read from a follower (KIP-392)
  raftlog: knows no racks. Consumers read from the leader
  reason: not built yet

- subject: listeners
  kafka: has any number
  raftlog: has one for Kafka clients on each node, so `kafka.advertised` must work for all of them
  reason: not built yet

- subject: log directories
  kafka: has any number on a broker
  raftlog: has one, the node's data directory
  reason: a node keeps all its replicas together
  matches:
    - {api: DescribeLogDirs, field: 'results\[#0].(logDir|usableBytes)'}

- subject: SASL, TLS, ACLs, quotas, share groups, metrics of clients
  kafka: has them
  raftlog: answers as a Kafka does in which they are switched off, and refuses to set quotas or credentials
  reason: not built yet
  matches:
    - {api: '.*Share.*', field: '(.*\.)?errorCode', raftlog: UNSUPPORTED_VERSION}
    - {api: AlterClientQuotas, field: 'entries\[#0].errorCode', kafka: NONE, raftlog: INVALID_REQUEST}
    - {api: AlterUserScramCredentials, field: 'results\[a].errorCode', raftlog: UNSUPPORTED_SASL_MECHANISM}

# Groups

- subject: committed offsets of a group without members
  kafka: are deleted after `offsets.retention.minutes`
  raftlog: are kept at least that long, and afterwards until another group needs the room. The retention in a commit (versions 2 to 4) has no effect
  reason: an application that was stopped for a week must not skip records ([design](design/groups.md#limits-and-eviction))

- subject: number of groups, committed offsets and members
  kafka: has no limit
  raftlog: "`group.max.groups`, `group.max.offsets`, `group.max.members`. With 4 GiB of heap they are half a million, two million and 100,000. Beyond the first two, if no idle group can make room: `POLICY_VIOLATION`"
  reason: all of them are in memory

- subject: "`group.initial.rebalance.delay.ms`, `consumer.assignment.interval.ms`"
  kafka: 3000 and 1000 by default
  raftlog: 500 and 0 by default
  reason: a new member gets its partitions sooner
  matches:
    - {api: DescribeConfigs, field: '.*configs\[consumer\.assignment\.interval\.ms]\.(synonyms\[.*]\.)?value', kafka: '1000', raftlog: '0'}

- subject: coordinators of groups
  kafka: are spread over the brokers
  raftlog: one node coordinates all groups
  reason: groups are in the metadata group ([design](design/groups.md))

# Producers and transactions

- subject: "`transaction.max.timeout.ms`"
  kafka: is 15 minutes by default
  raftlog: is one hour by default
  reason: Flink's exactly-once sink asks for an hour unless it is told otherwise

- subject: "`transaction.version`"
  kafka: can be lowered
  raftlog: is always 2 (KIP-890)
  reason: clients that do not know it take the first version of the protocol by themselves

- subject: unused transactional ids
  kafka: keeps all for seven days
  raftlog: keeps them as long, within `transactional.ids.max.bytes`, which is about 220,000 ids by default. Beyond it, the Flink job with the most ids loses its oldest
  reason: every node has them in its heap ([design](design/transactions.md#expiration))

- subject: producers of a partition
  kafka: remembers any number, each for a day
  raftlog: remembers `partition.max.producers`, 250,000 by default, and refuses more. With more than 8,192, idle ones expire after 15 minutes
  reason: they are in the heap and in each checkpoint ([design](design/write-path.md#producer-state))

- subject: a producer that a partition does not know, with a sequence above 0
  kafka: takes the batch
  raftlog: answers `NOT_ENOUGH_REPLICAS`, and takes the retry of the producer's earliest batch
  reason: the batch may have overtaken an earlier one ([design](design/kafka-listener.md#unknown-producers))
  matches:
    - {api: Produce, request: 'baseSequence=[1-9]', field: '.*\.errorCode', kafka: NONE|OUT_OF_ORDER_SEQUENCE_NUMBER, raftlog: NOT_ENOUGH_REPLICAS, diverges: true}

- subject: transaction markers
  kafka: have no header
  raftlog: have the header `raftlog.transaction`. Clients do not pass markers on
  reason: it says where the transaction began ([design](design/transactions.md#in-the-partition))
  matches:
    - {api: Fetch, field: '.*\.headers', kafka: '\[]', raftlog: '\[raftlog\.transaction=.*'}

- subject: the coordinator epoch in markers and in `DescribeProducers`
  kafka: counts the elections of the transaction's coordinator
  raftlog: is 0, and -1 for a producer whose transaction is open
  reason: it fences former coordinators, and the metadata group cannot have two
  matches:
    - {api: DescribeProducers, field: '.*\.coordinatorEpoch', kafka: '\d+', raftlog: '0|-1'}
    - {api: Fetch, field: '.*\.value', kafka: '0x0000\p{XDigit}{8}', raftlog: '0x000000000000'}

- subject: the retry of a batch that is appended already
  kafka: recognizes a producer's last 5 batches, and answers with the batch's timestamp as the append time
  raftlog: recognizes the last 16, and answers without an append time
  reason: the SDK has more batches in flight, and only offsets are kept of them
  matches:
    - {api: Produce, request: 'baseSequence=\d', field: '.*\.logAppendTimeMs', kafka: '\d+', raftlog: '-1'}

- subject: "`TxnOffsetCommit` with an empty transactional id"
  kafka: takes the offsets without a transaction that would ever end them
  raftlog: answers `INVALID_REQUEST`, as to all other requests with this id
  reason: consumers that ask for stable offsets would wait for ever
  matches:
    - {api: TxnOffsetCommit, request: 'transactionalId=,', field: '.*\.errorCode', raftlog: INVALID_REQUEST, diverges: true}

- subject: a producer whose open transaction was aborted by its successor
  kafka: lets it take the next epoch until the successor has asked again
  raftlog: fences it at once
  reason: a producer that was replaced must not go on ([design](design/transactions.md#the-coordinator))
  matches:
    - {api: EndTxn, request: '^EndTxn v5 ', field: errorCode, kafka: NONE|INVALID_TXN_STATE, raftlog: PRODUCER_FENCED, diverges: true}
    - {api: InitProducerId, request: 'producerEpoch=\d', field: errorCode, kafka: NONE, raftlog: PRODUCER_FENCED|INVALID_PRODUCER_EPOCH, diverges: true}

- subject: "`InitProducerId` with a wrong epoch, while a transaction is open"
  kafka: aborts that transaction first
  raftlog: fences the caller, and leaves the transaction alone
  reason: a producer that was replaced must not disturb its successor
  matches:
    - {api: InitProducerId, request: 'producerEpoch=\d', field: errorCode, kafka: CONCURRENT_TRANSACTIONS, raftlog: PRODUCER_FENCED|INVALID_PRODUCER_EPOCH, diverges: true}

- subject: "`Produce` or `TxnOffsetCommit` with the transactional id of another producer"
  kafka: checks the id only for a transaction's first batch in a partition, and for its first offsets
  raftlog: answers `INVALID_PRODUCER_ID_MAPPING` each time
  reason: no client sends it, and one rule is simpler than two
  matches:
    - {api: Produce|TxnOffsetCommit, request: 'transactionalId=run\d+-unknown', field: '.*\.errorCode', raftlog: INVALID_PRODUCER_ID_MAPPING, diverges: true}

- subject: a batch in sequence, after one that was refused because it was in no transaction
  kafka: answers `OUT_OF_ORDER_SEQUENCE_NUMBER` if the refused batch had a lower sequence, also if that was a late copy
  raftlog: takes it
  reason: it follows the producer's last appended batch, so it overtakes none
  matches:
    - {api: Produce, request: 'transactionalId=run\d+-txn.*baseSequence=[1-9]', field: '.*\.errorCode', kafka: OUT_OF_ORDER_SEQUENCE_NUMBER, raftlog: NONE, diverges: true}

- subject: a transactional batch with an epoch that its partition has fenced, but not its coordinator
  kafka: refuses it
  raftlog: refuses it too, but adds the partition to the transaction, which later writes a marker there
  reason: a partition is added before it sees the batch. Readers skip a marker without records

- subject: offsets in `DescribeTransactions`
  kafka: shows a partition of `__consumer_offsets` if the transaction has offsets
  raftlog: shows only the partitions with records
  reason: there is no such topic
  matches:
    - {api: DescribeTransactions, field: '.*\.topics\[__consumer_offsets]', raftlog: absent}

- subject: "`WriteTxnMarkers`, `kafka-transactions.sh abort`"
  kafka: writes any marker to the partitions that are named
  raftlog: aborts an open transaction in all its partitions. It refuses to commit, and to write a marker for anything else
  reason: a marker in one partition alone would tear a transaction
  matches:
    - {api: WriteTxnMarkers, field: '.*\.errorCode', kafka: NONE|INVALID_PRODUCER_EPOCH|UNKNOWN_SERVER_ERROR, raftlog: INVALID_TXN_STATE|INVALID_PRODUCER_EPOCH|CLUSTER_AUTHORIZATION_FAILED}

- subject: "`AddPartitionsToTxn` from version 4"
  kafka: serves it to other brokers, and to anyone if there are no ACLs
  raftlog: answers `CLUSTER_AUTHORIZATION_FAILED`, as Kafka does with ACLs
  reason: no client sends it, and nodes do not need it
  matches:
    - {api: AddPartitionsToTxn, request: '^AddPartitionsToTxn v[45] ', field: 'errorCode|resultsByTransaction.*'}

# End of the list
