package io.raftlog.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BatchArraysTest {
    private static final int BATCH = 50_000;

    @Test
    void anArrayHasOneUserAtATime() {
        BatchArrays arrays = new BatchArrays(BATCH, 32 << 20);
        byte[] first = arrays.take(BATCH);
        arrays.release(first);

        assertThat(arrays.take(BATCH)).isSameAs(first);
        assertThat(arrays.take(BATCH)).isNotSameAs(first).hasSize(BATCH);
    }

    @Test
    void thePoolHoldsAtMostAnEighthOfTheBuffer() {
        int buffer = 8 << 20;
        BatchArrays arrays = new BatchArrays(BATCH, buffer);
        List<Integer> lengths = List.of(1, 4 << 10, 8 << 10, 16 << 10, 32 << 10, BATCH, BATCH + 1);
        Set<byte[]> given = Collections.newSetFromMap(new IdentityHashMap<>());
        lengths.forEach(
                length -> Stream.generate(() -> new byte[length]).limit(200).forEach(given::add));

        given.forEach(arrays::release);

        long kept = lengths.stream()
                .flatMap(length -> Stream.generate(() -> arrays.take(length)).limit(200))
                .filter(given::contains)
                .mapToLong(array -> array.length)
                .sum();
        assertThat(kept).isBetween(1L, buffer / 8L);
    }
}
