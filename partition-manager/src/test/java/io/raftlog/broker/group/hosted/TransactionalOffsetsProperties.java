package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Checks the transactional offset commits of three producers for one partition against a model that lists all written
 * offsets.
 */
class TransactionalOffsetsProperties {
    @Property(tries = 1000, shrinking = ShrinkingMode.OFF)
    void theLastWrittenCommittedOffsetWins(@ForAll long seed) {
        Random random = new Random(seed);
        Run run = new Run();
        for (int step = 0; step < 40; step++) {
            run.step(random);
        }
        run.deleteAll();
    }

    private static final class Run extends KafkaGroupRequests {
        private final List<String> steps = new ArrayList<>();
        /** Every value written for the group's offset, oldest first. -1 is the initial state or a deletion. */
        private final List<Long> written = new ArrayList<>(List.of(-1L));
        /** By producer id, the index of the last offset of its open transaction. */
        private final Map<Long, Integer> open = new HashMap<>();

        private int lastCommitted;

        void step(Random random) {
            long producer = 1L + random.nextInt(3);
            switch (random.nextInt(13)) {
                case 0 -> {
                    steps.add("commit without a transaction");
                    assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 0)).isEqualTo(Errors.NONE);
                    lastCommitted = write(500);
                }
                case 1 -> {
                    steps.add("the topic is deleted and created");
                    groups.log.deleteTopic(TOPIC);
                    groups.log.createTopic(TOPIC, 1);
                    lastCommitted = write(-1);
                }
                case 2, 3 -> {
                    steps.add("failover");
                    failOver();
                }
                case 4, 5, 6, 7 -> {
                    long offset = written.size();
                    steps.add(producer + " writes " + offset);
                    beginTransaction(producer);
                    assertThat(commitInTransaction(producer, offset)).isEqualTo(Errors.NONE);
                    open.put(producer, write(offset));
                }
                case 8 -> {
                    if (written.get(lastCommitted) >= 0) {
                        steps.add("the offset is deleted");
                        deleteOffset();
                        lastCommitted = write(-1);
                    }
                }
                default -> endIfOpen(producer, random.nextInt(4) > 0);
            }
            // Run the coordinator's timers only sometimes, so that the next step may come before them.
            if (random.nextBoolean()) {
                steps.add("timers");
                runTimers();
                assertThat(committed()).as("after %s", steps).isEqualTo(written.get(lastCommitted));
            }
        }

        void deleteAll() {
            groups.log.deleteTopic(TOPIC);
            runTimers();
            List.copyOf(open.keySet()).forEach(producer -> endIfOpen(producer, producer != 1));
            runTimers();
            assertThat(groups.log.image().inOrder()).as("after %s", steps).isEmpty();
        }

        private int write(long offset) {
            written.add(offset);
            return written.size() - 1;
        }

        private void endIfOpen(long producer, boolean commits) {
            Integer index = open.remove(producer);
            if (index != null) {
                steps.add(producer + (commits ? " commits" : " aborts"));
                end(producer, commits);
                if (commits) {
                    lastCommitted = Math.max(lastCommitted, index);
                }
            }
        }

        private void runTimers() {
            groups.settle();
            groups.advance(1);
            groups.settle();
        }
    }
}
