package io.raftlog.client;

import static io.raftlog.client.Orders.offsets;
import static io.raftlog.client.Orders.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.raftlog.client.error.DecodingException;
import io.raftlog.client.error.OffsetOutOfRangeException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.client.fake.FakeCluster;
import io.raftlog.client.fake.FakePartition;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A consumer under faults: a lost leader, a truncated position, corrupt records. */
@Timeout(60)
class ConsumerFaultsTest {
    private static final TopicPartition FIRST = new TopicPartition("orders", 0);
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);

    private final Orders orders = new Orders();
    private final FakeCluster cluster = orders.cluster();

    @AfterEach
    void close() {
        orders.close();
    }

    @Test
    void anUndecodableRecordDoesNotAffectOthers() {
        orders.append(0, 0, 3, 1);
        try (Consumer<String, Long> consumer =
                orders.client().consumer(Serdes.string(), Serdes.long64()).build()) {
            consumer.assign(List.of(FIRST));

            List<ConsumerRecord<String, Long>> read = read(consumer, 3);

            assertThat(read).hasSize(3);
            DecodingException poison = catchThrowableOfType(
                    DecodingException.class, () -> read.get(1).value());
            assertThat(poison.getMessage()).contains("orders/0@1", "value");
            assertThat(poison.offset()).isEqualTo(1);
            assertThat(read.get(1).valueBytes()).isEqualTo("1".getBytes(StandardCharsets.UTF_8));
            assertThat(read.get(1).key()).isEqualTo("k1");
        }
    }

    @Test
    void aTruncatedPositionIsReportedWithTheValidRange() {
        orders.append(0, 0, 100, 10);
        orders.partition(0).truncateBefore(40);
        try (Consumer<String, String> consumer = orders.consumer().build()) {
            consumer.assign(List.of(FIRST));
            consumer.seek(FIRST, 10);

            OffsetOutOfRangeException outOfRange =
                    catchThrowableOfType(OffsetOutOfRangeException.class, () -> read(consumer, 1));

            assertThat(outOfRange.topicPartition()).isEqualTo(FIRST);
            assertThat(outOfRange.position()).isEqualTo(10);
            assertThat(outOfRange.firstOffset()).isEqualTo(40);
            assertThat(outOfRange.endOffset()).isEqualTo(100);
            assertThat(outOfRange.getMessage()).contains("30 records");
            assertThat(consumer.position(FIRST)).isEqualTo(10);
            consumer.seek(FIRST, outOfRange.firstOffset());
            assertThat(read(consumer, 60)).extracting(ConsumerRecord::offset).isEqualTo(offsets(40, 100));
        }
    }

    @Test
    void aTruncatedPositionIsResetByThePolicy() {
        orders.append(0, 0, 100, 10);
        orders.partition(0).truncateBefore(40);
        try (Consumer<String, String> consumer =
                orders.consumer().onTruncated(OnTruncated.EARLIEST).build()) {
            consumer.assign(List.of(FIRST));
            consumer.seek(FIRST, 10);

            assertThat(read(consumer, 60)).extracting(ConsumerRecord::offset).isEqualTo(offsets(40, 100));
        }
    }

    @Test
    void aPositionInRecordsThatARecoveryHasReplacedIsReportedUntilTheConsumerSeeks() {
        orders.append(0, 0, 10, 1);
        try (Consumer<String, String> consumer = orders.consumer().build()) {
            consumer.assign(List.of(FIRST));
            read(consumer, 10);
            synchronized (orders.partition(0)) {
                orders.partition(0).recoverAt(6);
                orders.append(0, 100, 110, 1);
            }

            for (int poll = 0; poll < 2; poll++) {
                assertThatExceptionOfType(OffsetOutOfRangeException.class)
                        .isThrownBy(() -> read(consumer, 1))
                        .returns(6L, OffsetOutOfRangeException::endOffset);
            }
            consumer.seek(FIRST, 10);
            assertThat(read(consumer, 6)).extracting(ConsumerRecord::offset).isEqualTo(offsets(10, 16));
            consumer.seek(FIRST, 6);
            assertThat(read(consumer, 10)).extracting(ConsumerRecord::offset).isEqualTo(offsets(6, 16));
        }
    }

    @Test
    void readingContinuesAtTheNewLeader() {
        orders.append(0, 0, 500, 10);
        try (Consumer<String, String> consumer =
                orders.consumer().prefetchBytes(1_000, 4_000).maxPollRecords(50).build()) {
            consumer.assign(List.of(FIRST));
            List<ConsumerRecord<String, String>> read = new ArrayList<>(read(consumer, 100));
            cluster.node(1).kill();
            orders.partition(0).elect(2);

            while (read.size() < 500) {
                consumer.poll(POLL_TIMEOUT).forEach(read::add);
            }

            assertThat(read).extracting(ConsumerRecord::offset).isEqualTo(offsets(0, 500));
        }
    }

    @Test
    void aConsumerWithARackStaysWithTheFollowerThatTheLeaderHasNamed() {
        orders.append(0, 0, 10, 1);
        cluster.preferReadReplica(2);
        try (Consumer<String, String> consumer = orders.consumer().rack("near").build()) {
            consumer.assign(List.of(FIRST));
            read(consumer, 10);

            cluster.node(1).kill();
            orders.append(0, 10, 20, 1);

            assertThat(read(consumer, 10)).extracting(ConsumerRecord::offset).isEqualTo(offsets(10, 20));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 9})
    void aFollowerThatIsUnreachableOrUnknownIsLeftEvenIfTheLeaderKeepsNamingIt(int follower) {
        orders.append(0, 0, 10, 1);
        cluster.preferReadReplica(follower);
        cluster.node(2).kill();
        try (Consumer<String, String> consumer = orders.consumer().rack("near").build()) {
            consumer.assign(List.of(FIRST));

            assertThat(read(consumer, 10)).extracting(ConsumerRecord::offset).isEqualTo(offsets(0, 10));
        }
    }

    @Test
    void aCorruptBatchIsNeverReturned() {
        orders.append(0, 0, 30, 10);
        FakePartition partition = orders.partition(0);
        partition.tamper(bytes -> bytes.getLong(0) == 10 ? bytes.put(80, (byte) (bytes.get(80) ^ 1)) : bytes);
        try (Consumer<String, String> consumer = orders.consumer().build()) {
            consumer.assign(List.of(FIRST));
            assertThat(read(consumer, 10)).extracting(ConsumerRecord::offset).isEqualTo(offsets(0, 10));

            RefusedException corrupt = catchThrowableOfType(RefusedException.class, () -> read(consumer, 1));

            assertThat(corrupt.code()).isEqualTo(ErrorCode.CORRUPT_BATCH);
            assertThat(corrupt.getMessage()).contains("orders/0", "CRC");
            assertThat(consumer.position(FIRST)).isEqualTo(10);
            consumer.seek(FIRST, 20);
            assertThat(read(consumer, 10)).extracting(ConsumerRecord::offset).isEqualTo(offsets(20, 30));
        }
    }

    @Test
    void aGapInTheOffsetsIsNotSkipped() {
        orders.append(0, 0, 30, 10);
        orders.partition(0).tamper(bytes -> bytes.getLong(0) == 20 ? bytes.putLong(0, 25) : bytes);
        try (Consumer<String, String> consumer = orders.consumer().build()) {
            consumer.assign(List.of(FIRST));
            assertThat(read(consumer, 20)).hasSize(20);

            assertThatThrownBy(() -> read(consumer, 1)).hasMessageContaining("skips offsets starting at 20");
        }
    }

    @Test
    void aRecreatedTopicIsDetected() {
        orders.append(0, 0, 10, 10);
        try (Consumer<String, String> consumer = orders.consumer().build()) {
            consumer.assign(List.of(FIRST));
            read(consumer, 10);
            cluster.deleteTopic("orders");
            cluster.createTopic("orders", 3);
            orders.append(0, 0, 20, 10);

            assertThatThrownBy(() -> read(consumer, 1)).hasMessageContaining("created again");

            consumer.assign(List.of(FIRST));
            assertThat(read(consumer, 20)).extracting(ConsumerRecord::offset).isEqualTo(offsets(0, 20));
        }
    }
}
