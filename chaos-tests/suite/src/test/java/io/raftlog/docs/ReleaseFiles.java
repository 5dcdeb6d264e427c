package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tools.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The archive, the container image and the Debian package, as the module {@code tools/release} packs them from the built distribution. */
record ReleaseFiles(Path archive, Path image, Path debianPackage) {
    private static final long TIMEOUT_MINUTES = 10;
    private static final List<String> SOURCES =
            List.of("tools/target/dist", "tools/release/pom.xml", "tools/release/src");

    /** Packs the files, unless they are newer than their sources. */
    static ReleaseFiles get() throws IOException, InterruptedException {
        Path target = Files.createDirectories(Repository.ROOT.resolve("tools/release/target"));
        var files = new ReleaseFiles(
                target.resolve("raftlog-" + Version.current() + ".tar.gz"),
                target.resolve("raftlog-" + Version.current() + "-image.tar"),
                target.resolve("raftlog_" + Version.current() + "_all.deb"));
        if (!isCurrent(files.archive()) || !isCurrent(files.image()) || !isCurrent(files.debianPackage())) {
            pack(target.resolve("pack.log"));
        }
        return files;
    }

    private static boolean isCurrent(Path packed) throws IOException {
        // A missing file has the time 0.
        long packedMs = packed.toFile().lastModified();
        for (String source : SOURCES) {
            try (Stream<Path> files = Files.walk(Repository.ROOT.resolve(source))) {
                if (files.filter(file -> !file.startsWith(Chart.SOURCE))
                        .anyMatch(file -> file.toFile().lastModified() > packedMs)) {
                    return false;
                }
            }
        }
        return true;
    }

    private static void pack(Path log) throws IOException, InterruptedException {
        Process maven = new ProcessBuilder("mvn", "-B", "-ntp", "-f", "tools/release/pom.xml", "package")
                .directory(Repository.ROOT.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            boolean packed = maven.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES) && maven.exitValue() == 0;
            assertThat(packed)
                    .withFailMessage("packing the release has failed or timed out:%n%s", Files.readString(log))
                    .isTrue();
        } finally {
            maven.descendants().forEach(ProcessHandle::destroy);
            maven.destroy();
        }
    }
}
