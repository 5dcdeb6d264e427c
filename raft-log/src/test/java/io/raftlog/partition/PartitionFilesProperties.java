package io.raftlog.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.IntactBatches;
import io.raftlog.log.LogSettings;
import io.raftlog.log.disk.SimulatedDisk;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.raft.ReplicaFiles.Journaled;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.lifecycle.BeforeTry;

class PartitionFilesProperties {
    private static final Path DIRECTORY = Path.of("/partition");
    static final int END = 12;
    private static final int TERM = 1;

    private SimulatedDisk disk = new SimulatedDisk();

    @BeforeTry
    void emptyDisk() {
        disk = new SimulatedDisk();
    }

    @Property(tries = 50)
    void anInterruptedRestoreBehindAGapIsCompletedByTheNext(
            @ForAll Set<@LongRange(min = 1, max = END - 1) Long> intact, @ForAll @LongRange(max = END) long interrupted)
            throws IOException {
        restore(intact.stream().filter(offset -> offset < interrupted).toList());
        restore(intact);

        assertThat(stored()).containsExactlyInAnyOrderElementsOf(intact);
    }

    /** Opens the files, and gives them a batch of one record for each offset. */
    private void restore(Collection<Long> offsets) throws IOException {
        OpenFiles files = OpenFiles.open(DIRECTORY, new LogSettings(1 << 20, 512), disk);
        try {
            new PartitionFiles(files)
                    .restoreBehindGap(offsets.stream()
                            .sorted()
                            .map(PartitionFilesProperties::entry)
                            .toList());
        } finally {
            files.log().close();
        }
    }

    private static Journaled entry(long offset) {
        RecordBatch batch = RecordBatch.of(Batches.of(7, (int) offset, "v" + offset));
        ByteBuffer prefix = batch.stampedPrefix(offset, TERM);
        var append = new AppendBatches(TERM, offset, List.of(BatchMeta.of(batch)));
        return new Journaled(
                PartitionLogCommandCodec.encode(append, 1),
                ByteBuffer.allocate(batch.sizeInBytes())
                        .put(batch.buffer())
                        .flip()
                        .put(0, prefix, prefix.position(), prefix.remaining()));
    }

    private List<Long> stored() throws IOException {
        List<Long> stored = new ArrayList<>();
        for (long offset = 0; offset < END; offset++) {
            if (IntactBatches.read(disk, DIRECTORY, offset, offset + 1).contains(offset)) {
                stored.add(offset);
            }
        }
        return stored;
    }
}
