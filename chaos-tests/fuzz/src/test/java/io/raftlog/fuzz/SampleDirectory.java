package io.raftlog.fuzz;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.halt.HaltNotes;
import io.raftlog.fault.hostile.KafkaFrames;
import io.raftlog.raft.FailStop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Creates a data directory with every kind of file. The node is stopped once, which writes checkpoints and a snapshot.
 * Its files are then read while it runs again, so that a start has Raft entries to replay, as after a crash.
 */
final class SampleDirectory {
    /** Two such records do not fit into one segment. */
    private static final int LARGE_RECORD_BYTES = 600_000;

    private SampleDirectory() {}

    /** Returns the content of each file. */
    static Map<Path, byte[]> create(NodeConfig config, FailStop failStop) throws Exception {
        try (FuzzedNode node = FuzzedNode.start(config, failStop)) {
            var kafka = new KafkaTarget(node);
            write(kafka);
            var large = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[LARGE_RECORD_BYTES]));
            byte[] framed = KafkaFrames.produce(FuzzedNode.TOPIC, 0, large);
            byte[] request = Arrays.copyOfRange(framed, Integer.BYTES, framed.length);
            kafka.run(Inputs.of(List.of(request, request)));
            node.restart();
            node.awaitReady();
            write(kafka);
            HaltNotes.open(config.dataDirectory(), config.nodeId()).write(null, "a reason", new IOException("a cause"));
            return read(config.dataDirectory());
        }
    }

    /** Commits an offset, aborts a transaction, and leaves another open. */
    private static void write(KafkaTarget kafka) throws IOException {
        Grammar grammar = KafkaGrammar.GRAMMAR;
        kafka.run(grammar.example("OffsetCommit", "InitProducerId", "Produce+", "InitProducerId"));
        kafka.run(grammar.example("InitProducerId", "Produce+"));
    }

    /** Reads all files repeatedly, until two passes find the same contents. */
    private static Map<Path, byte[]> read(Path directory) throws IOException {
        Map<Path, String> previous = Map.of();
        while (true) {
            Map<Path, String> current = new TreeMap<>();
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    current.put(file, Inputs.text(Files.readAllBytes(file)));
                }
            } catch (NoSuchFileException renamed) {
                continue;
            }
            if (current.equals(previous)) {
                Map<Path, byte[]> contents = new TreeMap<>();
                current.forEach((file, text) -> contents.put(file, Inputs.bytes(text)));
                return contents;
            }
            previous = current;
        }
    }
}
