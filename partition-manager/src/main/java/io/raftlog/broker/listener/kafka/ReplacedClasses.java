package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.config.NodeStartException;
import io.raftlog.protocol.ErrorCode;
import java.util.List;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashMultiCollection;
import org.apache.kafka.common.utils.internals.RaftlogReplacement;

/** Checks that raftlog's replacements of Kafka's classes are loaded. That depends on the order of the class path. */
public final class ReplacedClasses {

    private ReplacedClasses() {}

    /** @throws NodeStartException if an original was loaded, with which one small request could stall the node */
    public static void require() throws NodeStartException {
        for (Class<?> type : List.of(ImplicitLinkedHashCollection.class, ImplicitLinkedHashMultiCollection.class)) {
            if (!type.isAnnotationPresent(RaftlogReplacement.class)) {
                throw new NodeStartException(
                        ErrorCode.CONFIG_BROKEN,
                        "the class path has Kafka's " + type.getSimpleName() + " before raftlog's replacement",
                        "start the node with bin/raftlog, or put raftlog-partition-manager before kafka-clients");
            }
        }
    }
}
