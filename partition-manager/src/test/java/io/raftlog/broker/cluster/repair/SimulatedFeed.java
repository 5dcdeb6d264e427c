package io.raftlog.broker.cluster.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.format.Format;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataCodec;
import io.raftlog.metadata.MetadataCopy;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.MetadataStateMachine;
import io.raftlog.metadata.v1.Command;
import io.raftlog.raft.EntryPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;

/**
 * A voter's real state machine, and observers that follow its feed. After each response, the observer must have the
 * image that the voter had at the same index. {@code FeedProperties} covers reordered responses and changes of roles.
 */
final class SimulatedFeed {
    private final LatestMetadata published = new LatestMetadata();
    private final MetadataStateMachine voter = new MetadataStateMachine(published);
    private final List<Observer> observers = new ArrayList<>();

    /** The voter's images by index, as far back as a response may end. */
    private final NavigableMap<Long, MetadataImage> history = new TreeMap<>();

    private long index = -1;

    private final class Observer {
        final Random random;
        final int meanTicksPerResponse;
        LatestMetadata images = new LatestMetadata();
        MetadataCopy copy = new MetadataCopy(images);

        Observer(Random random, int meanTicksPerResponse) {
            this.random = random;
            this.meanTicksPerResponse = meanTicksPerResponse;
        }

        void tick() {
            if (random.nextInt(100 * meanTicksPerResponse) == 0) {
                // The node restarts, and has kept no metadata.
                images = new LatestMetadata();
                copy = new MetadataCopy(images);
            }
            if (random.nextInt(meanTicksPerResponse) == 0 && copy.index() < index) {
                fetch();
            }
        }

        void fetch() {
            long before = copy.index();
            voter.feed()
                    .after(before)
                    .ifPresentOrElse(
                            copy::apply,
                            () -> copy.install(voter.observerState().orElseThrow()));
            assertThat(copy.index()).as("the index after a response").isGreaterThan(before);
            // A description of two images of this size would fill the heap.
            assertThat(Objects.equals(images.latest(), history.get(copy.index())))
                    .as("the copy equals the voter's state at index %d", copy.index())
                    .isTrue();
        }
    }

    /** Adds an observer that gets a response once in so many ticks on average, and sometimes restarts. */
    void addObserver(Random random, int meanTicksPerResponse) {
        observers.add(new Observer(random, meanTicksPerResponse));
    }

    MetadataImage image() {
        return published.latest();
    }

    MetadataReply commit(Command command) {
        MetadataReply reply = MetadataCodec.decodeReply(
                voter.apply(new EntryPosition(1, ++index), MetadataCodec.encodeCommand(command, Format.NEWEST_LEVEL)));
        history.put(index, image());
        return reply;
    }

    void tick() {
        observers.forEach(Observer::tick);
        long oldest = observers.stream()
                .mapToLong(observer -> observer.copy.index())
                .filter(copied -> copied >= 0)
                .min()
                .orElse(index);
        history.headMap(oldest).clear();
    }

    /** Lets each observer reach the end of the log. */
    void catchUp() {
        for (Observer observer : observers) {
            while (observer.copy.index() < index) {
                observer.fetch();
            }
        }
    }
}
