package io.raftlog.tools.console.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class RatesProperties {
    private static ReplicaStatus replica(boolean leader, long end) {
        return new ReplicaStatus(
                new PartitionId(new UUID(1, 0), 0),
                Optional.of(new TopicPartition("orders", 0)),
                leader,
                leader,
                OptionalInt.empty(),
                1,
                0,
                end,
                end,
                0,
                List.of());
    }

    /** The leader is silent whenever a multiple of three records was written, and the follower lags. */
    @Property
    void everyRecordIsCountedOnceWhicheverReplicasRespond(
            @ForAll @Size(max = 50) List<@IntRange(max = 999) Integer> written) {
        long first = 5_000;
        long end = first;
        Instant now = Instant.parse("2026-01-01T00:00:00Z");
        Rates rates = Rates.NONE.after(now, List.of(replica(true, end)));

        for (int records : written) {
            end += records;
            now = now.plusSeconds(2);
            List<ReplicaStatus> replicas = new ArrayList<>(List.of(replica(false, end - 700)));
            if (records % 3 != 0) {
                replicas.add(replica(true, end));
            }
            rates = rates.after(now, replicas);
        }
        rates = rates.after(now.plusSeconds(2), List.of(replica(true, end)));

        assertThat(rates.history()).allMatch(sample -> sample.recordsPerSecond() >= 0);
        assertThat(rates.history().stream()
                        .mapToDouble(sample -> 2 * sample.recordsPerSecond())
                        .sum())
                .isEqualTo((double) (end - first));
    }

    @Example
    void thereIsNoRateForTheTimeInWhichNobodyHasLooked() {
        Instant start = Instant.parse("2026-01-01T00:00:00Z");

        Rates rates = Rates.NONE
                .after(start, List.of(replica(true, 0)))
                .after(start.plusSeconds(60), List.of(replica(true, 600)));

        assertThat(rates.history()).isEmpty();
        assertThat(rates.after(start.plusSeconds(62), List.of(replica(true, 610)))
                        .of("orders"))
                .isEqualTo(5);
    }
}
