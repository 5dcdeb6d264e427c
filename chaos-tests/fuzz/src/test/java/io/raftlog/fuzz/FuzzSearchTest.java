package io.raftlog.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.common.FileTree;
import io.raftlog.common.JavaProgram;
import io.raftlog.tier.LongRunning;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Searches for inputs that break a law, with one Jazzer process per surface. The inputs that reached new code stay in
 * {@code target/fuzz}, and the next search continues from them.
 */
@LongRunning("searches for as long as raftlog.fuzz.seconds says")
class FuzzSearchTest {
    /** The duration of the whole search. Each surface gets an equal share. */
    private static final int SECONDS = Integer.getInteger("raftlog.fuzz.seconds", 420);

    private static final Path SHARED_MEMORY = Path.of("/dev/shm");
    private static final long MIN_SHARED_MEMORY_BYTES = 1L << 30;

    /** Generated message classes take long to instrument, and decide nothing. */
    private static final String GENERATED = String.join(
            File.pathSeparator, "io.raftlog.metadata.v1.**", "org.apache.kafka.coordinator.group.generated.**");

    /** A node legitimately opens connections, and its libraries use {@code Unsafe} for every buffer. */
    private static final List<String> DISABLED_SANITIZERS = List.of(
            "com.code_intelligence.jazzer.sanitizers.ServerSideRequestForgery",
            "com.code_intelligence.jazzer.sanitizers.UnsafeSanitizer");

    static List<Surface> surfaces() {
        String selected = System.getProperty("raftlog.fuzz.targets", "");
        return selected.isEmpty()
                ? List.of(Surface.values())
                : Arrays.stream(selected.toUpperCase(Locale.ROOT).split(","))
                        .map(Surface::valueOf)
                        .toList();
    }

    @ParameterizedTest
    @MethodSource("surfaces")
    void noInputBreaksALaw(Surface surface) throws Exception {
        Path results = Path.of("target", "fuzz", surface.label());
        Path corpus = Files.createDirectories(results.resolve("corpus"));
        Path log = results.resolve("jazzer.log");
        // An fsync on a real disk would take most of the time of each input.
        Path data = SHARED_MEMORY.toFile().getUsableSpace() > MIN_SHARED_MEMORY_BYTES
                ? Files.createTempDirectory(SHARED_MEMORY, "raftlog-")
                : Files.createTempDirectory(results, "data-");
        String instrumented = String.join(File.pathSeparator, surface.instrumented());
        Process jazzer = JavaProgram.withHeap(
                        "512m",
                        Class.forName(
                                "com.code_intelligence.jazzer.Jazzer",
                                false,
                                getClass().getClassLoader()),
                        "--target_class=" + JazzerEntry.class.getName(),
                        "--target_args=" + surface + " " + data + " " + corpus,
                        "--instrumentation_includes=" + instrumented,
                        "--instrumentation_excludes=" + GENERATED,
                        "--custom_hook_includes=" + instrumented,
                        "--custom_hook_excludes=" + GENERATED,
                        "--disabled_hooks=" + String.join(File.pathSeparator, DISABLED_SANITIZERS),
                        "--reproducer_path=" + results,
                        "-artifact_prefix=" + results + "/",
                        "-max_total_time=" + Math.max(1, SECONDS / surfaces().size()),
                        "-max_len=4096",
                        "-timeout=120",
                        "-print_final_stats=1",
                        corpus.toString())
                .redirectOutput(log.toFile())
                .start();
        try {
            int status = jazzer.waitFor();
            List<String> lines = Inputs.text(Files.readAllBytes(log)).lines().toList();
            assertThat(status)
                    .as(() -> "see " + log.toAbsolutePath() + "\n" + finding(lines))
                    .isZero();
            lines.stream()
                    .filter(line -> line.contains("DONE"))
                    .forEach(line -> System.out.println(surface + " " + line));
        } finally {
            jazzer.destroyForcibly().waitFor();
            FileTree.delete(data);
        }
    }

    private static String finding(List<String> log) {
        return String.join(
                "\n", log.stream().dropWhile(line -> !line.startsWith("==")).toList());
    }
}
