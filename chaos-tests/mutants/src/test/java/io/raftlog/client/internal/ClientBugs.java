package io.raftlog.client.internal;

import io.raftlog.model.TopicPartition;
import java.util.OptionalLong;

/** Injected bugs in the consumer. */
public final class ClientBugs {
    private ClientBugs() {}

    /** Commits records when they are delivered, not when they are processed. */
    public static OptionalLong processedWhenDelivered(PollProcessing<?, ?> work, TopicPartition partition) {
        return work.delivered(partition);
    }
}
