package io.raftlog.verify.kafka;

import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.producer.BufferExhaustedException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.IllegalGenerationException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.StaleMemberEpochException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.TransactionAbortableException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.errors.UnknownProducerIdException;
import org.apache.kafka.common.errors.UnknownTopicIdException;

/**
 * Translates exceptions of Kafka's client to raftlog's error codes, which the checker knows.
 *
 * <p>Kafka's client retries internally and reports only the last error, although an earlier attempt may have succeeded.
 * Nearly every failure therefore has an unknown outcome.
 */
final class KafkaFailures {
    private static final Map<Class<? extends Exception>, ErrorCode> REFUSED_BEFORE_SENDING = Map.of(
            RecordTooLargeException.class, ErrorCode.RECORD_TOO_LARGE,
            BufferExhaustedException.class, ErrorCode.BUFFER_FULL);

    /** The error codes for exceptions that leave the outcome of an operation unknown. The first matching class wins. */
    private static final Map<Class<? extends Exception>, ErrorCode> UNKNOWN = new LinkedHashMap<>();

    static {
        UNKNOWN.put(InterruptException.class, ErrorCode.CLOSED);
        UNKNOWN.put(CommitFailedException.class, ErrorCode.UNKNOWN_MEMBER);
        UNKNOWN.put(UnknownMemberIdException.class, ErrorCode.UNKNOWN_MEMBER);
        UNKNOWN.put(FencedInstanceIdException.class, ErrorCode.UNKNOWN_MEMBER);
        UNKNOWN.put(IllegalGenerationException.class, ErrorCode.STALE_MEMBER_EPOCH);
        UNKNOWN.put(StaleMemberEpochException.class, ErrorCode.STALE_MEMBER_EPOCH);
        UNKNOWN.put(RebalanceInProgressException.class, ErrorCode.STALE_MEMBER_EPOCH);
        UNKNOWN.put(CorruptRecordException.class, ErrorCode.CORRUPT_BATCH);
        UNKNOWN.put(OffsetOutOfRangeException.class, ErrorCode.OFFSET_OUT_OF_RANGE);
        UNKNOWN.put(OutOfOrderSequenceException.class, ErrorCode.OUT_OF_ORDER_SEQUENCE);
        UNKNOWN.put(UnknownProducerIdException.class, ErrorCode.UNKNOWN_PRODUCER);
        UNKNOWN.put(InvalidProducerEpochException.class, ErrorCode.STALE_PRODUCER_EPOCH);
        // A transaction has timed out, or its producer was replaced.
        UNKNOWN.put(InvalidTxnStateException.class, ErrorCode.INVALID_TRANSACTION_STATE);
        UNKNOWN.put(ProducerFencedException.class, ErrorCode.INVALID_TRANSACTION_STATE);
        // The client throws this when a record of the transaction exceeds its delivery timeout.
        UNKNOWN.put(TransactionAbortableException.class, ErrorCode.INVALID_TRANSACTION_STATE);
        UNKNOWN.put(TopicExistsException.class, ErrorCode.TOPIC_EXISTS);
        UNKNOWN.put(UnknownTopicIdException.class, ErrorCode.UNKNOWN_TOPIC);
        // Too few nodes are running to create the topic.
        UNKNOWN.put(InvalidReplicationFactorException.class, ErrorCode.INVALID_REPLICATION_FACTOR);
        UNKNOWN.put(KafkaStorageException.class, ErrorCode.STORAGE_FULL);
        UNKNOWN.put(RetriableException.class, ErrorCode.TIMED_OUT);
    }

    private KafkaFailures() {}

    static <T> T translating(Supplier<T> call) {
        try {
            return call.get();
        } catch (KafkaException e) {
            throw translated(e);
        }
    }

    static void run(Runnable call) {
        translating(() -> {
            call.run();
            return true;
        });
    }

    /**
     * Reports a transactional producer's stale epoch as a transaction timeout, because the coordinator bumps the epoch
     * when a transaction times out. For other producers, a stale epoch is an anomaly.
     */
    static InvalidTxnStateException transactionTimeout(InvalidProducerEpochException stale) {
        return new InvalidTxnStateException(stale.getMessage());
    }

    static RaftlogException translated(Exception failure) {
        if (failure.getClass() == KafkaException.class && failure.getCause() instanceof KafkaException cause) {
            // Unwrap the plain KafkaException in which a transactional producer rethrows an earlier failure.
            return translated(cause);
        }
        ErrorCode refused = REFUSED_BEFORE_SENDING.get(failure.getClass());
        if (refused != null) {
            return new RefusedException(Refusal.of(refused, failure.toString()), failure);
        }
        ErrorCode code = UNKNOWN.entrySet().stream()
                .filter(known -> known.getKey().isInstance(failure))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(ErrorCode.INTERNAL);
        return new OutcomeUnknownException(Refusal.of(code, failure.toString()), failure);
    }
}
