package io.raftlog.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.Recover;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.model.PartitionId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Generates the log of the transaction coordinator and the group coordinator. */
final class CoordinatorLogs {
    private static final List<String> IDS = List.of("a", "b");

    private final MetadataRecorder log;
    private final Random random;
    private long lastProducer;
    private long lastCommand;
    private long nowMs;

    CoordinatorLogs(MetadataRecorder log) {
        this.log = log;
        this.random = log.random;
    }

    void record() {
        for (int cluster = 0; cluster < 60; cluster++) {
            log.newCluster(1);
            if (cluster % 2 == 0) {
                skipToEpoch(Short.MAX_VALUE - 4);
            }
            for (int i = 0; i < 120; i++) {
                nowMs++;
                log.apply(next());
            }
        }
        log.newCluster(1);
        short last = Short.MAX_VALUE - 1;
        skipToEpoch(last);
        long producer = log.state()
                .transactions()
                .find("a")
                .map(Transaction::producerId)
                .orElse(-1L);
        log.apply(send(1, TransactionChanges.end("a", producer, last, false, -1, 0)));
        log.apply(send(1, TransactionChanges.begin("a", 1, ++lastProducer, producer, last, 0)));
        producer = log.state()
                .transactions()
                .find("b")
                .map(Transaction::producerId)
                .orElse(-1L);
        log.apply(send(1, TransactionChanges.enlist("b", producer, last, Set.of(), false, 0)));
        log.apply(send(1, TransactionChanges.timeOut("b", 1, 0)));
        log.apply(send(1, TransactionChanges.begin("b", 1, ++lastProducer, producer, last, 0)));
        log.apply(send(1, TransactionChange.getDefaultInstance()));
        for (int count : List.of(-1, 0, 1, 1_000_000, 1_000_001)) {
            log.apply(Commands.allocateProducerIds(1, count));
        }
        log.skipOver(IntStream.range(1, 999).mapToObj(sender -> send(sender, change())));
        for (int sender : List.of(999, 1_000, 1, 1_001, 1_002)) {
            log.apply(send(sender, change()));
        }
        for (int sender : List.of(1, 4, 3, 2)) {
            log.apply(Commands.changeTransactions(sender, 1, 0, List.of(change())));
        }
    }

    private void skipToEpoch(int epoch) {
        log.skipOver(IDS.stream()
                .flatMap(id -> IntStream.rangeClosed(0, epoch)
                        .mapToObj(i -> send(1, TransactionChanges.begin(id, 1, ++lastProducer, -1, (short) -1, 0)))));
    }

    private Command next() {
        long epoch = log.state().groupLogEpoch();
        return switch (random.nextInt(40)) {
            case 0 -> Commands.openGroupLog(epoch + random.nextInt(-1, 3));
            case 1, 2, 3 ->
                Commands.appendGroupRecords(
                        nearly(epoch),
                        nearly(log.state().groupLog().endOffset()),
                        Stream.generate(this::groupRecord)
                                .limit(random.nextInt(4))
                                .toList());
            case 4, 5 ->
                Commands.alterGroupConfigs(
                        log.oneOf("g", "h", "i"),
                        log.oneIn(3) ? Map.of() : Map.of(log.pick(IDS), log.pick(IDS)),
                        Set.of(log.pick(IDS)),
                        random.nextInt(3));
            case 6, 7 ->
                Commands.createTopic(
                        MetadataFixture.topicId(nowMs), "t" + random.nextInt(2), 2, 1, Map.of(), 0, List.of());
            case 8 -> log.oneIn(2) ? Commands.deleteTopic(log.topicId()) : Commands.barrier();
            case 9 -> log.oneIn(2) ? Commands.allocateProducerIds(1, 1_000) : recover();
            case 10 ->
                Commands.changeTransactions(
                        1, lastCommand + random.nextInt(-5, 2), nearly(epoch), List.of(change(), change()));
            default -> send(random.nextInt(1, 3), change());
        };
    }

    private Command send(long sender, TransactionChange change) {
        return Commands.changeTransactions(sender, ++lastCommand, 0, List.of(change));
    }

    private long nearly(long value) {
        return log.oneIn(8) ? value + log.oneOf(-1, 1) : value;
    }

    private GroupRecord groupRecord() {
        return new GroupRecord(bytes(log.pick(IDS)), log.oneIn(3) ? null : bytes(log.oneOf("", "1", "2")));
    }

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(UTF_8)).asReadOnlyBuffer();
    }

    private PartitionId partition() {
        return new PartitionId(log.topicId(), random.nextInt(2));
    }

    private Command recover() {
        Reassignment.Phase phase = log.oneOf(Reassignment.Phase.RECOVERING, Reassignment.Phase.SHRINKING);
        var step = new Reassignment(
                partition(), List.of(1), List.of(), List.of(), phase, 1, List.of(), Reassignment.Reason.REQUESTED);
        return Commands.recover(Recover.newBuilder()
                .setVersion(log.image().version())
                .setMetadataLost(log.oneIn(3))
                .addSteps(MetadataCodec.toProto(step))
                .setNowMs(nowMs)
                .build());
    }

    private TransactionChange change() {
        String id = log.pick(IDS);
        Optional<Transaction> current = log.state().transactions().find(id);
        boolean retry = log.oneIn(4);
        long producer = nearly(current.map(it -> retry && it.epoch() == 0 ? it.previousProducerId() : it.producerId())
                .orElse(-1L));
        short epoch = (short) nearly(
                current.map(it -> retry ? it.previousEpoch() : it.epoch()).orElse((short) -1));
        long number = nearly(current.map(Transaction::number).orElse(0L));
        boolean ending = current.filter(it -> it.phase().ending()).isPresent();
        return switch (ending && log.oneIn(2) ? 0 : random.nextInt(14)) {
            case 0 ->
                TransactionChanges.finished(
                        id,
                        number,
                        log.oneIn(4)
                                ? Set.of(partition())
                                : current.map(Transaction::partitions).orElse(Set.of()),
                        !log.oneIn(4));
            case 1 ->
                TransactionChanges.ownedBy(
                        log.oneOf("", "User:ann", "User:bob"),
                        TransactionChanges.begin(id, random.nextInt(9), ++lastProducer, -1, (short) -1, nowMs));
            case 2, 3 -> TransactionChanges.begin(id, random.nextInt(9), ++lastProducer, producer, epoch, nowMs);
            case 4, 5 -> TransactionChanges.decide(id, producer, epoch, log.oneIn(2), nowMs);
            case 6, 7, 8 -> TransactionChanges.end(id, producer, epoch, log.oneIn(2), ++lastProducer, nowMs);
            case 9 ->
                log.oneIn(3)
                        ? TransactionChanges.forget(
                                List.of(producer),
                                current.map(Transaction::changedAtMs).orElse(0L) + random.nextInt(-1, 2))
                        : TransactionChanges.timeOut(id, number, nowMs);
            default ->
                TransactionChanges.enlist(
                        id, producer, epoch, log.oneIn(4) ? Set.of() : Set.of(partition()), log.oneIn(3), nowMs);
        };
    }
}
