package io.raftlog.broker.listener.kafka;

import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.CLUSTER_ACTION;
import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.IDEMPOTENT_WRITE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;

import org.apache.kafka.common.acl.AclOperation;

/**
 * The operations that a client may perform on a resource (KIP-430). There are no ACLs yet, so a client may perform
 * every operation of the resource type.
 */
enum AuthorizedOperations {
    CLUSTER(CREATE, ALTER, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS, ALTER_CONFIGS, IDEMPOTENT_WRITE),
    TOPIC(READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS),
    GROUP(READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS);

    private final int bits;

    AuthorizedOperations(AclOperation... operations) {
        int all = 0;
        for (AclOperation operation : operations) {
            all |= 1 << operation.code();
        }
        this.bits = all;
    }

    /** Returns the bit field for a response, or Kafka's "omitted" value if authorized operations were not requested. */
    int field(boolean requested) {
        return requested ? bits : Integer.MIN_VALUE;
    }
}
