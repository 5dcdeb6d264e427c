package io.raftlog.broker.api;

import static io.raftlog.broker.api.ClientQuotas.Direction.CONSUME;
import static io.raftlog.broker.api.ClientQuotas.Direction.PRODUCE;
import static io.raftlog.model.QuotaEntity.DEFAULT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.ClientQuotas.Pacer;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the quotas with a clock that the test moves. */
class ClientQuotasTest {
    private static final int RATE = 1_000_000;
    private static final Caller ANN = caller("ann", "app");

    private final Map<QuotaEntity, Quota> stored = new HashMap<>();
    private long nowNanos;
    private long throttledNanos;
    private final ClientQuotas quotas = new ClientQuotas(
            () -> stored,
            new NodeMeter() {
                @Override
                public void throttled(String direction, long nanos) {
                    throttledNanos += nanos;
                }
            },
            () -> nowNanos);

    @Test
    void theMostSpecificQuotaAppliesInKafkasOrder() {
        List<QuotaEntity> order = List.of(
                new QuotaEntity("ann", "app"),
                new QuotaEntity("ann", DEFAULT),
                new QuotaEntity("ann", null),
                new QuotaEntity(DEFAULT, "app"),
                new QuotaEntity(DEFAULT, DEFAULT),
                new QuotaEntity(DEFAULT, null),
                new QuotaEntity(null, "app"),
                new QuotaEntity(null, DEFAULT));
        for (int i = 0; i < order.size(); i++) {
            stored.put(order.get(i), new Quota(order.get(i), 1_000L << i, 0));
        }

        for (int i = 0; i < order.size(); i++) {
            assertThat(charge(ANN, 2 * (1_000L << i)))
                    .as("%s", order.get(i))
                    .isEqualTo(Duration.ofSeconds(2).minus(ClientQuotas.BURST));
            stored.remove(order.get(i));
        }
        assertThat(charge(ANN, Integer.MAX_VALUE)).isZero();
    }

    @Test
    void eachRateIsLookedUpByItself() {
        limit("ann", null, RATE);
        var everybody = new QuotaEntity(DEFAULT, null);
        stored.put(everybody, new Quota(everybody, 1, 2 * RATE));

        assertThat(charge(ANN, RATE)).isEqualTo(Duration.ofMillis(500));
        assertThat(quotas.newPacer(CONSUME).charge(ANN, 4 * RATE)).isEqualTo(Duration.ofMillis(1_500));
        assertThat(quotas.maxFetchBytes(ANN, Integer.MAX_VALUE)).isCloseTo(RATE / 2, withinPercentage(1));
    }

    @ParameterizedTest
    @CsvSource({"'', , true, false", "'', '', false, false", ", '', false, true"})
    void callersShareABucketIfTheyAgreeInWhatTheQuotaNames(
            @Nullable String user, @Nullable String clientId, boolean sameUser, boolean sameClientId) {
        limit(user, clientId, RATE);

        charge(ANN, RATE);

        assertThat(!delay(caller("ann", "other")).isZero()).isEqualTo(sameUser);
        assertThat(!delay(caller("bob", "app")).isZero()).isEqualTo(sameClientId);
        assertThat(delay(caller("bob", "other"))).isZero();
    }

    @ParameterizedTest
    @CsvSource({"1, 1000, false", "1, 1000000, false", "5, 100000, false", "1, 1000000, true", "5, 100000, true"})
    void connectionsTogetherGetTheRateAndNoneStarves(int connections, int bytes, boolean reconnects) {
        limit("ann", null, RATE);
        Pacer[] pacers = Stream.generate(() -> quotas.newPacer(PRODUCE))
                .limit(connections)
                .toArray(Pacer[]::new);
        long[] sent = new long[connections];

        for (; nowNanos < Duration.ofSeconds(30).toNanos(); nowNanos += 10_000_000) {
            for (int i = 0; i < connections; i++) {
                while (pacers[i].delay(ANN).isZero()) {
                    pacers[i].charge(ANN, bytes);
                    sent[i] += bytes;
                    pacers[i] = reconnects ? quotas.newPacer(PRODUCE) : pacers[i];
                }
            }
        }

        assertThat(LongStream.of(sent).sum()).isCloseTo(30L * RATE, withinPercentage(5));
        assertThat(LongStream.of(sent).min().orElseThrow()).isGreaterThan(25L * RATE / connections);
    }

    @Test
    void aCallerBelowItsQuotaIsNeverPaused() {
        limit("ann", null, RATE);
        Pacer pacer = quotas.newPacer(PRODUCE);

        for (int i = 0; i < 100; i++, nowNanos += 300_000_000) {
            assertThat(pacer.charge(ANN, RATE / 4)).isZero();
        }
        assertThat(throttledNanos).isZero();
    }

    @Test
    void overlappingPausesAreCountedOnce() {
        limit("ann", null, RATE);
        Pacer pacer = quotas.newPacer(PRODUCE);

        pacer.charge(ANN, RATE);
        Duration pause = pacer.charge(ANN, RATE);

        assertThat(throttledNanos).isEqualTo(pause.toNanos()).isEqualTo(1_500_000_000);
    }

    @Test
    void aHugeDebtEndsWithItsQuotaAndDelaysNewConnectionsOnlyBriefly() {
        limit("ann", null, 1);
        Pacer pacer = quotas.newPacer(PRODUCE);
        for (int i = 0; i < 20; i++) {
            assertThat(pacer.charge(ANN, Integer.MAX_VALUE)).isGreaterThan(Duration.ofHours(1));
        }
        assertThat(delay(ANN)).isEqualTo(ClientQuotas.MAX_FIRST_DELAY);

        limit("ann", null, RATE);

        assertThat(pacer.delay(ANN)).isZero();
    }

    @Test
    void aFloodOfClientIdsFillsOnlyBoundedStateWhichExpires() {
        limit(DEFAULT, DEFAULT, RATE);

        for (int i = 0; i < 2 * ClientQuotas.MAX_BUCKETS; i++) {
            charge(caller("ann", "id-" + i), 1_000);
        }

        assertThat(quotas.buckets()).isEqualTo(ClientQuotas.MAX_BUCKETS + 1);
        assertThat(delay(caller("ann", "one more"))).isPositive();
        assertThat(delay(caller("bob", "app"))).isZero();
        nowNanos += Duration.ofMinutes(1).toNanos();
        delay(ANN);
        assertThat(quotas.buckets()).isOne();
    }

    private void limit(@Nullable String user, @Nullable String clientId, long producerByteRate) {
        var entity = new QuotaEntity(user, clientId);
        stored.put(entity, new Quota(entity, producerByteRate, 0));
    }

    private Duration charge(Caller caller, long bytes) {
        return quotas.newPacer(PRODUCE).charge(caller, bytes);
    }

    private Duration delay(Caller caller) {
        return quotas.newPacer(PRODUCE).delay(caller);
    }

    private static Caller caller(String user, String clientId) {
        return Caller.anonymous(InetAddress.getLoopbackAddress(), "1")
                .loggedIn("User:" + user, false)
                .withClientId(clientId);
    }
}
