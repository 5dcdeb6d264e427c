package io.raftlog.record;

import io.raftlog.protocol.Refusal;
import java.util.Optional;
import java.util.function.LongFunction;

/**
 * The validation rules that a topic applies to produced batches.
 *
 * <p>Immutable.
 *
 * @param maxBytes the largest batch, inclusive, both as it is sent and as it is stored
 * @param maxRecordBytes the largest record in a compressed batch, inclusive, without its length field
 * @param keyRequired whether every record needs a key
 * @param logAppendTime whether the leader replaces the timestamps of the records
 * @param timestampCheck returns the refusal for a record timestamp that is not allowed; empty for a valid timestamp
 * @param compression the compression of the stored batch; empty to keep the producer's compression
 */
public record BatchRules(
        int maxBytes,
        int maxRecordBytes,
        boolean keyRequired,
        boolean logAppendTime,
        LongFunction<Optional<Refusal>> timestampCheck,
        Optional<CodecAndLevel> compression) {

    /** Rules with only a size limit. */
    public static BatchRules upTo(int maxBytes) {
        return new BatchRules(
                maxBytes, Integer.MAX_VALUE, false, false, timestamp -> Optional.empty(), Optional.empty());
    }
}
