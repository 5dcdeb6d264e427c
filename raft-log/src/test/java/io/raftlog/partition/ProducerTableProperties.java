package io.raftlog.partition;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class ProducerTableProperties {
    private static final int STEPS = 2_000;

    @Property(tries = 50)
    void aTableBehavesAsAMapWhetherOrNotItIsRestoredInBetween(@ForAll long seed) {
        var random = new Random(seed);
        long[] ids = random.longs(1 + random.nextInt(500))
                .map(id -> id >>> random.nextInt(1, 64))
                .toArray();
        Map<Long, ProducerSequence> model = new HashMap<>();
        var table = new ProducerTable();
        var restored = new ProducerTable();
        long offset = 0;

        for (int step = 0; step < STEPS; step++) {
            long id = ids[random.nextInt(ids.length)];
            assertThat(table.get(id) != null).isEqualTo(model.containsKey(id));
            ProducerSequence producer = model.computeIfAbsent(id, none -> new ProducerSequence((short) 0));
            offset += 1 + (random.nextLong() >>> random.nextInt(16, 64));
            change(producer, id, offset, random);
            table.put(id, producer);
            restored.put(id, producer);
            if (random.nextInt(300) == 0) {
                long below = random.nextLong(offset);
                model.values().removeIf(each -> each.isIdleSince(below));
                table.removeIf(each -> each.isIdleSince(below));
                restored.removeIf(each -> each.isIdleSince(below));
            } else if (random.nextInt(300) == 0) {
                restored = ProducerTable.of(restored.toProto());
            }
        }
        table.copy().removeIf(each -> true);

        assertMatches(table, model);
        assertThat(restored).isEqualTo(table);
        assertThat(table.heapBytes())
                .isEqualTo(ProducerTable.of(table.toProto()).heapBytes());
    }

    private static void change(ProducerSequence producer, long id, long offset, Random random) {
        short epoch = random.nextInt(40) == 0 ? Short.MAX_VALUE : 0;
        var batch = new BatchMeta(
                100, random.nextInt(1, Integer.MAX_VALUE), 0, random.nextLong(), id, epoch, random.nextInt() >>> 1);
        switch (random.nextInt(8)) {
            case 0 -> producer.end(offset, batch, offset);
            case 1 -> producer.append(batch.in(new TransactionPart(offset, null)), offset);
            default -> producer.append(batch, offset);
        }
        producer.claim(random.nextBoolean() ? "" : "User:" + random.nextInt(200));
    }

    private static void assertMatches(ProducerTable table, Map<Long, ProducerSequence> model) {
        assertThat(table.size()).isEqualTo(model.size());
        model.forEach((id, producer) -> {
            assertThat(requireNonNull(table.get(id)).describe(id)).isEqualTo(producer.describe(id));
            assertThat(requireNonNull(table.get(id)).owner()).isEqualTo(producer.owner());
        });
        List<Long> byAge = model.keySet().stream()
                .sorted(Comparator.comparingLong(
                        id -> requireNonNull(model.get(id)).lastOffset()))
                .toList();
        List<Long> others = byAge.stream()
                .filter(id -> !requireNonNull(model.get(id)).isOpen())
                .toList();
        List<Long> omitted = others.subList(0, Math.max(0, others.size() - 10));
        assertThat(table.describe(10))
                .map(ActiveProducer::id)
                .isEqualTo(byAge.stream().filter(id -> !omitted.contains(id)).toList());
    }
}
