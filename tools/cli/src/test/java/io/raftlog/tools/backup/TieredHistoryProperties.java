package io.raftlog.tools.backup;

import static io.raftlog.tools.backup.TieredModel.choicesIn;
import static io.raftlog.tools.backup.TieredModel.restore;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.tier.Slow;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.TieredModel.Step;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Leaders upload segments with bounds of their own, crash at each step of that, trim, and delete what they no longer need. */
@Slow("loads many buckets")
class TieredHistoryProperties {
    @Property(tries = 100)
    void oneClusterHasOneHistoryWithAllThatItHasUploaded(@ForAll long seed) throws IOException {
        var random = new Random(seed);
        var bucket = new MemoryBucket();
        TieredModel cluster = new TieredModel(bucket, new ModelCluster()).upload(3);

        for (int i = 0; i < 25; i++) {
            cluster.writesLineage = random.nextBoolean();
            switch (random.nextInt(8)) {
                case 0 -> cluster.deleteOlderManifests();
                case 1 -> cluster.deleteSegmentsBelow(cluster.log.start);
                default -> step(cluster, random);
            }

            assertThat(restore(bucket, _ -> {})).isEqualTo(cluster.uploaded());
        }
    }

    @Property(tries = 200)
    void aRestoreHasTheRecordsOfEachCloneOrNamesAHistoryThatHas(@ForAll long seed) throws IOException {
        var random = new Random(seed);
        var bucket = new MemoryBucket();
        List<TieredModel> clusters = new ArrayList<>(List.of(new TieredModel(bucket, new ModelCluster()).upload(3)));
        for (int i = random.nextInt(3, 20); i > 0; i--) {
            TieredModel cluster = clusters.get(random.nextInt(clusters.size()));
            cluster.writesLineage = random.nextBoolean();
            if (random.nextInt(3 * clusters.size()) == 0) {
                clusters.add(cluster.snapshot().elect());
            } else {
                step(cluster, random);
            }
        }

        List<String> lines = new ArrayList<>();
        List<Map<Long, ByteBuffer>> offered = new ArrayList<>();
        try {
            offered.add(restore(bucket, lines::add));
        } catch (CommandFailure failure) {
            assertThat(failure.label()).isEqualTo(ErrorCode.SEVERAL_HISTORIES.label());
            lines.addAll(failure.advice());
        }
        for (String choice : choicesIn(lines)) {
            offered.add(restore(bucket, _ -> {}, choice));
        }

        for (TieredModel cluster : clusters) {
            var listed = cluster.uploaded().headMap(cluster.remote.endOffset()).entrySet();
            assertThat(offered).anyMatch(records -> records.entrySet().containsAll(listed));
        }
    }

    private static void step(TieredModel cluster, Random random) throws IOException {
        switch (random.nextInt(7)) {
            case 0 -> cluster.elect();
            case 1 -> cluster.trim(random.nextLong(cluster.log.start, cluster.log.end + 1));
            case 2, 3 -> {
                cluster.upload(random.nextInt(1, 6), random.nextBoolean() ? Step.OBJECTS : Step.MANIFEST);
                cluster.elect();
            }
            default -> cluster.upload(random.nextInt(1, 6));
        }
    }
}
