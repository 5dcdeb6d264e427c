package io.raftlog.demo;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.raftlog.tools.admin.Units;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.function.LongPredicate;

/**
 * Generates records with random keys. Each value holds a unique id and a per-key counter.
 *
 * <p>Immutable.
 *
 * @param awaitTurn is called with the id of each record before it is generated. It may block, and ends the stream early
 *     by returning false
 */
record GeneratedRecords(long count, int keys, long seed, LongPredicate awaitTurn) implements RecordSource {
    GeneratedRecords(long count, int keys, long seed) {
        this(count, keys, seed, id -> true);
    }

    @Override
    public void forEach(Sink sink) throws IOException, InterruptedException {
        SplittableRandom random = new SplittableRandom(seed);
        long[] counters = new long[keys];
        for (long id = 0; id < count && awaitTurn.test(id); id++) {
            int key = random.nextInt(keys);
            String value =
                    "{\"id\":\"" + seed + "-" + id + "\",\"key\":\"key-" + key + "\",\"n\":" + counters[key]++ + "}";
            sink.accept(new DemoRecord(id, ("key-" + key).getBytes(US_ASCII), value.getBytes(US_ASCII)));
        }
    }

    @Override
    public String description() {
        return Units.count(count) + " records with " + Units.count(keys) + " keys";
    }
}
