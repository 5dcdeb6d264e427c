package io.raftlog.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the codecs in a process that cannot load native libraries, as happens when {@code /tmp} is mounted noexec. */
@Timeout(60)
class CodecLibrariesTest {
    /**
     * The main class of the child process. It tries each codec twice, because a class that failed to load throws a
     * different error on later attempts.
     */
    static final class Probe {
        public static void main(String[] arguments) {
            for (CompressionCodec codec : CompressionCodec.values()) {
                for (int attempt = 1; attempt <= 2; attempt++) {
                    System.out.println(codec + " " + outcome(codec));
                }
            }
        }

        private static String outcome(CompressionCodec codec) {
            try {
                codec.requireUsable();
                return "works";
            } catch (CodecUnavailableException e) {
                return String.valueOf(e.getMessage()).contains("java.io.tmpdir, /dev/null")
                        ? "is refused"
                        : e.toString();
            }
        }
    }

    @Test
    void aCodecWithoutItsLibraryIsRefusedAndNamesTheSetting() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Djava.io.tmpdir=/dev/null",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Probe.class.getName())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();

        List<String> printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                .lines()
                .distinct()
                .toList();

        assertThat(process.waitFor()).isZero();
        assertThat(printed).containsExactly("none works", "gzip works", "snappy works", "lz4 works", "zstd is refused");
    }
}
