package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.common.JavaProgram;
import io.raftlog.record.CompressionCodec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class NativeCodecsTest {
    /** A process that loads every codec, and then halts without running shutdown hooks, as if it were killed. */
    static final class KilledNode {
        public static void main(String[] arguments) {
            int unusable = NativeCodecs.prepare(1, Path.of(arguments[0])).size();
            List.of(CompressionCodec.values()).forEach(CompressionCodec::requireUsable);
            Runtime.getRuntime().halt(unusable);
        }

        private KilledNode() {}
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc/self/maps")
    void aKilledNodeLeavesNoLibraryBehind(@TempDir Path directory) throws Exception {
        Path temporary = Files.createDirectory(directory.resolve("tmp"));
        Path output = directory.resolve("output");
        ProcessBuilder program =
                JavaProgram.of(KilledNode.class, directory.resolve("native").toString());
        program.command().add(1, "-Djava.io.tmpdir=" + temporary);

        Process node = program.redirectOutput(output.toFile()).start();

        assertThat(node.waitFor()).as(Files.readString(output)).isZero();
        assertThat(temporary).isEmptyDirectory();
    }
}
