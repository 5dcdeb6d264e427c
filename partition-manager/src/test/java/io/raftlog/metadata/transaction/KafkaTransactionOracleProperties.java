package io.raftlog.metadata.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.v1.BeginTransactions;
import io.raftlog.metadata.v1.DecideTransaction;
import io.raftlog.metadata.v1.EndTransaction;
import io.raftlog.metadata.v1.EnlistPartitions;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.model.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.coordinator.transaction.TxnTransitMetadata;
import org.apache.kafka.server.common.TransactionVersion;

/**
 * Checks that a sequence of commands leaves a transactional id in the same state as in Kafka's
 * {@link TransactionMetadata}.
 */
class KafkaTransactionOracleProperties {
    private static final UUID TOPIC = new UUID(1, 0);
    private static final int TIMEOUT_MS = 100;

    @Property(tries = 2_000)
    void stateTransitionsMatchKafkas(@ForAll long seed, @ForAll boolean v2) {
        Random random = new Random(seed);
        // Some tries exhaust the epochs, but only with protocol V1: with V2, Kafka assigns a new producer id earlier
        // than raftlog does. LateCopiesProperties covers that case.
        short first = !v2 && random.nextInt(3) == 0 ? (short) (Short.MAX_VALUE - 1 - random.nextInt(6)) : 0;
        Transaction begun =
                Transaction.ofNewProducer("t", 0, TIMEOUT_MS, 0, "").reinitialized(0, first, (short) -1, TIMEOUT_MS, 0);
        Transactions ours = new Transactions(List.of(begun));
        Kafka kafka = new Kafka(first);
        List<TransactionReply.Begun> known = new ArrayList<>(List.of(new TransactionReply.Begun(0, first)));

        for (int i = 1; i < 60; i++) {
            TransactionChange command = command(random, v2, i * 10L, 100 + i, ours, known);
            TransactionReply reply = ours.apply(command, partition -> true);
            Object expected = kafka.apply(command);

            assertThat(summary(reply)).as("%s", command).isEqualTo(expected);
            assertThat(summary(ours.find("t").orElseThrow()))
                    .as("after %s", command)
                    .isEqualTo(kafka.summary());
            if (reply instanceof TransactionReply.Begun producer) {
                known.add(producer);
            }
        }
    }

    private static TransactionChange command(
            Random random, boolean v2, long nowMs, long newId, Transactions ours, List<TransactionReply.Begun> known) {
        // Usually send as the current producer, and sometimes as one of its predecessors.
        int age = random.nextInt(4) == 0 ? random.nextInt(known.size()) : 0;
        TransactionReply.Begun producer = known.get(known.size() - 1 - age);
        Transaction now = ours.find("t").orElseThrow();
        PartitionId partition = new PartitionId(TOPIC, random.nextInt(3));
        // Time out the current transaction if it is overdue. Otherwise send a late duplicate of the previous
        // transaction's timeout.
        var timeOut =
                TransactionChanges.timeOut("t", now.number() - (nowMs - now.startedAtMs() > TIMEOUT_MS ? 0 : 1), nowMs);
        return switch (random.nextInt(9)) {
            case 0 -> TransactionChanges.begin("t", TIMEOUT_MS, newId, -1, (short) -1, nowMs);
            // Skip the cases in which raftlog and Kafka differ. While a transaction is open or ending, raftlog refuses
            // a fenced producer at once, whereas Kafka makes it retry and aborts its successor's transaction. Kafka
            // also fails if a timeout has exhausted the epochs.
            case 1 ->
                now.phase().ending()
                                || now.phase() == Transaction.Phase.ONGOING
                                || (now.epoch() == Short.MAX_VALUE && now.previousEpoch() != -1)
                        ? timeOut
                        : TransactionChanges.begin(
                                "t", TIMEOUT_MS, newId, producer.producerId(), producer.epoch(), nowMs);
            case 2, 3, 4 ->
                TransactionChanges.enlist(
                        "t", producer.producerId(), producer.epoch(), Set.of(partition), false, nowMs);
            case 5, 6 ->
                v2
                        ? TransactionChanges.end(
                                "t", producer.producerId(), producer.epoch(), random.nextBoolean(), -1, nowMs)
                        : TransactionChanges.decide(
                                "t", producer.producerId(), producer.epoch(), random.nextBoolean(), nowMs);
            case 7 -> TransactionChanges.finished("t", now.number(), Set.of(partition), false);
            default -> timeOut;
        };
    }

    private static Object summary(TransactionReply reply) {
        if (reply instanceof TransactionReply.Refused refused) {
            return switch (refused.refusal().code()) {
                case STALE_PRODUCER_EPOCH -> "fenced";
                case UNKNOWN_PRODUCER -> "unknown";
                case TRANSACTION_ENDING -> "concurrent";
                case INVALID_TRANSACTION_STATE -> "invalid";
                default -> refused;
            };
        }
        return reply instanceof TransactionReply.Begun begun ? begun.producerId() + "/" + begun.epoch() : "done";
    }

    private static String summary(Transaction now) {
        return "%s %d/%d before %d, %d partitions"
                .formatted(
                        now.phase(),
                        now.producerId(),
                        now.epoch(),
                        now.previousEpoch(),
                        now.phase().ending() || now.phase() == Transaction.Phase.ONGOING
                                ? now.partitions().size()
                                : 0);
    }

    /** The oracle: Kafka's transaction state, updated in the same way as by Kafka's coordinator. */
    private static final class Kafka {
        private final TransactionMetadata state;
        /**
         * Tracked here because Kafka forgets the previous producer id at the first transaction of the new id, although
         * it keeps the previous epoch.
         */
        private long previousProducerId = -1;

        Kafka(short epoch) {
            state = new TransactionMetadata(
                    "t",
                    0,
                    -1,
                    -1,
                    epoch,
                    (short) -1,
                    TIMEOUT_MS,
                    TransactionState.EMPTY,
                    Set.of(),
                    -1,
                    0,
                    TransactionVersion.TV_0);
        }

        Object apply(TransactionChange command) {
            return switch (command.getChangeCase()) {
                case BEGIN -> begin(command.getBegin());
                case ENLIST -> enlist(command.getEnlist());
                case DECIDE -> decide(command.getDecide());
                case END -> end(command.getEnd());
                case FINISHED -> {
                    command.getFinished()
                            .getPartitionsList()
                            .forEach(partition -> finish(new TopicPartition("x", partition.getPartition())));
                    yield "done";
                }
                case TIME_OUT -> timeOut(command.getTimeOut().getNowMs());
                case FORGET, CHANGE_NOT_SET -> throw new AssertionError(command);
            };
        }

        private Object timeOut(long nowMs) {
            if (state.state() == TransactionState.ONGOING && nowMs - state.txnStartTimestamp() > TIMEOUT_MS) {
                end(TransactionState.PREPARE_ABORT, TransactionVersion.TV_2, nowMs);
            }
            return "done";
        }

        private Object begin(BeginTransactions begin) {
            boolean bumps = begin.getProducerId() >= 0;
            if (bumps
                    && begin.getProducerId() != state.producerId()
                    && !(begin.getProducerId() == previousProducerId
                            && TransactionMetadata.isEpochExhausted((short) begin.getEpoch()))) {
                return "fenced";
            }
            return switch (state.state()) {
                case PREPARE_COMMIT, PREPARE_ABORT -> "concurrent";
                case ONGOING -> {
                    fence(begin.getNowMs());
                    yield "concurrent";
                }
                default -> {
                    boolean rotates = state.isProducerEpochExhausted()
                            && (!bumps || (short) begin.getEpoch() == state.producerEpoch());
                    try {
                        state.completeTransitionTo(
                                rotates
                                        ? rotation(begin, bumps)
                                        : state.prepareIncrementProducerEpoch(
                                                TIMEOUT_MS,
                                                bumps ? Optional.of((short) begin.getEpoch()) : Optional.empty(),
                                                begin.getNowMs()));
                    } catch (ProducerFencedException e) {
                        yield "fenced";
                    } catch (IllegalStateException e) {
                        // This is a defect in Kafka: when the epochs are exhausted, it throws for all but the current
                        // producer.
                        if ((short) begin.getEpoch() != state.lastProducerEpoch()) {
                            yield "fenced";
                        }
                        state.state(TransactionState.EMPTY);
                    }
                    yield state.producerId() + "/" + state.producerEpoch();
                }
            };
        }

        private TxnTransitMetadata rotation(BeginTransactions begin, boolean bumps) {
            previousProducerId = state.producerId();
            return state.prepareProducerIdRotation(begin.getNewProducerId(), TIMEOUT_MS, begin.getNowMs(), bumps);
        }

        private void fence(long nowMs) {
            short raised = state.prepareFenceProducerEpoch().producerEpoch();
            state.pendingState(Optional.empty());
            state.setProducerEpoch(raised);
            state.setLastProducerEpoch((short) -1);
            end(TransactionState.PREPARE_ABORT, TransactionVersion.TV_0, nowMs);
        }

        private void end(TransactionState decision, TransactionVersion version, long nowMs) {
            boolean empty = state.topicPartitions().isEmpty();
            state.completeTransitionTo(state.prepareAbortOrCommit(decision, version, -1, nowMs, empty));
            if (empty) {
                state.completeTransitionTo(state.prepareComplete(nowMs));
            }
        }

        private @org.jspecify.annotations.Nullable Object refusal(long producerId, short epoch) {
            return producerId != state.producerId() ? "unknown" : epoch != state.producerEpoch() ? "fenced" : null;
        }

        private Object enlist(EnlistPartitions enlist) {
            Object refusal = refusal(enlist.getProducerId(), (short) enlist.getEpoch());
            if (refusal != null) {
                return refusal;
            }
            if (state.state() == TransactionState.PREPARE_COMMIT || state.state() == TransactionState.PREPARE_ABORT) {
                return "concurrent";
            }
            TopicPartition added =
                    new TopicPartition("x", enlist.getPartitions(0).getPartition());
            state.completeTransitionTo(
                    state.prepareAddPartitions(Set.of(added), enlist.getNowMs(), TransactionVersion.TV_0));
            return "done";
        }

        private Object decide(DecideTransaction decide) {
            Object refusal = refusal(decide.getProducerId(), (short) decide.getEpoch());
            if (refusal != null) {
                return refusal;
            }
            return switch (state.state()) {
                case ONGOING -> {
                    end(decision(decide.getCommit()), TransactionVersion.TV_0, decide.getNowMs());
                    yield "done";
                }
                case COMPLETE_COMMIT -> decide.getCommit() ? "done" : "invalid";
                case COMPLETE_ABORT -> decide.getCommit() ? "invalid" : "done";
                case PREPARE_COMMIT -> decide.getCommit() ? "concurrent" : "invalid";
                case PREPARE_ABORT -> decide.getCommit() ? "invalid" : "concurrent";
                default -> "invalid";
            };
        }

        private static TransactionState decision(boolean commit) {
            return commit ? TransactionState.PREPARE_COMMIT : TransactionState.PREPARE_ABORT;
        }

        /**
         * Follows the state table in Kafka's coordinator, with two differences. A producer that was replaced is fenced
         * at once, whereas Kafka lets it abort and continue until its successor has retried. A producer whose
         * transaction has timed out is fenced when it commits, as in Kafka since KAFKA-20785.
         */
        private Object end(EndTransaction end) {
            boolean retry = end.getEpoch() + 1 == state.producerEpoch() && end.getEpoch() == state.lastProducerEpoch();
            if (end.getProducerId() != state.producerId()) {
                return "unknown";
            } else if (!retry && end.getEpoch() != state.producerEpoch()) {
                return "fenced";
            }
            switch (state.state()) {
                case PREPARE_COMMIT, PREPARE_ABORT -> {
                    return "concurrent";
                }
                case COMPLETE_COMMIT -> {
                    if (retry != end.getCommit()) {
                        return "invalid";
                    }
                }
                case COMPLETE_ABORT -> {
                    if (end.getCommit()) {
                        return retry ? "fenced" : "invalid";
                    }
                }
                case EMPTY -> {
                    if (retry || end.getCommit()) {
                        return retry ? "fenced" : "invalid";
                    }
                }
                default -> {
                    if (retry) {
                        return "fenced";
                    }
                }
            }
            if (!retry) {
                end(decision(end.getCommit()), TransactionVersion.TV_2, end.getNowMs());
            }
            return state.producerId() + "/" + state.producerEpoch();
        }

        private void finish(TopicPartition partition) {
            if (state.state() != TransactionState.PREPARE_COMMIT && state.state() != TransactionState.PREPARE_ABORT) {
                return;
            }
            state.removePartition(partition);
            if (state.topicPartitions().isEmpty()) {
                state.completeTransitionTo(state.prepareComplete(state.txnLastUpdateTimestamp()));
            }
        }

        String summary() {
            return "%s %d/%d before %d, %d partitions"
                    .formatted(
                            state.state(),
                            state.producerId(),
                            state.producerEpoch(),
                            state.lastProducerEpoch(),
                            state.topicPartitions().size());
        }
    }
}
