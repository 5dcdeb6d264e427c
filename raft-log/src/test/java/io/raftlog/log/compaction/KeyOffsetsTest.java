package io.raftlog.log.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class KeyOffsetsTest {
    @Test
    void theTableBehavesLikeAMapOfLatestOffsets() {
        KeyOffsets keys = new KeyOffsets(1_000 * KeyOffsets.BYTES_PER_SLOT);
        Map<String, Long> model = new HashMap<>();
        Random random = new Random(7);

        for (long offset = 0; offset < 5_000; offset++) {
            String key = "key-" + random.nextInt(700);
            assertThat(keys.put(hash(key), offset)).isTrue();
            model.put(key, offset);
        }

        assertThat(keys.size()).isEqualTo(model.size());
        for (int i = 0; i < 800; i++) {
            String key = "key-" + i;
            assertThat(keys.newest(hash(key))).isEqualTo(model.getOrDefault(key, -1L));
        }
    }

    @Test
    void aKeyThatDoesNotFitIsReportedAndChangesNothing() {
        KeyOffsets keys = new KeyOffsets(10 * KeyOffsets.BYTES_PER_SLOT);
        int held = 0;
        while (keys.put(hash("key-" + held), held)) {
            held++;
        }

        assertThat(held).isEqualTo(keys.capacity()).isEqualTo(8);
        assertThat(keys.newest(hash("key-" + held))).isEqualTo(-1);
        assertThat(keys.put(hash("key-3"), 99)).isTrue();
        assertThat(keys.newest(hash("key-3"))).isEqualTo(99);
    }

    @Test
    void clearEmptiesTheTable() {
        KeyOffsets keys = new KeyOffsets(1_000);
        keys.put(hash(""), 0);
        keys.clear();

        assertThat(keys.newest(hash(""))).isEqualTo(-1);
        assertThat(keys.size()).isZero();
    }

    private static KeyOffsets.Hash hash(String key) {
        return new KeyOffsets(0).hashOf(UTF_8.encode(key));
    }
}
