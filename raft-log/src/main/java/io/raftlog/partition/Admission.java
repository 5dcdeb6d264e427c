package io.raftlog.partition;

import io.raftlog.protocol.Refusal;

/** The decision whether a batch may be appended to a partition. */
sealed interface Admission {
    /** The batch may be appended at the end of the log. */
    record Accepted() implements Admission {}

    /** The batch was already appended or proposed, with this base offset. */
    record Duplicate(long baseOffset) implements Admission {}

    record Refused(Refusal refusal) implements Admission {}

    Admission ACCEPTED = new Accepted();
}
