package io.raftlog.demo;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.raftlog.tools.Units;
import java.io.IOException;
import java.util.SplittableRandom;

/**
 * Generates records with random keys. Each value holds a unique id and a per-key counter.
 *
 * <p>Immutable.
 */
record GeneratedRecords(long count, int keys, long seed) implements RecordSource {
    @Override
    public void forEach(Sink sink) throws IOException, InterruptedException {
        SplittableRandom random = new SplittableRandom(seed);
        long[] counters = new long[keys];
        for (long id = 0; id < count; id++) {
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
