package io.raftlog.junit.nodes;

import io.raftlog.common.FileTree;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.JarURLConnection;
import java.net.URL;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

/**
 * The distribution in the artifact {@code raftlog-node}. It is unpacked once, to {@code ~/.cache/raftlog}, or to {@code
 * $XDG_CACHE_HOME/raftlog}.
 */
final class Distribution {
    private static final String MARK = "META-INF/maven/io.raftlog/raftlog-node/pom.properties";
    private static final String LIBRARIES = "lib/";
    private static final String MAIN = "lib/raftlog-cli-";

    private Distribution() {}

    /**
     * Unpacks the distribution if necessary and returns its main jar. Returns empty if the artifact is not on the class
     * path.
     */
    static Optional<Path> unpacked() {
        URL mark = Distribution.class.getClassLoader().getResource(MARK);
        try {
            if (mark == null || !(mark.openConnection() instanceof JarURLConnection inside)) {
                return Optional.empty();
            }
            inside.setUseCaches(false);
            try (JarFile artifact = inside.getJarFile()) {
                return Optional.of(unpacked(artifact));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot unpack the nodes in " + mark, e);
        }
    }

    private static Path unpacked(JarFile artifact) throws IOException {
        List<JarEntry> libraries = artifact.stream()
                .filter(entry -> entry.getName().startsWith(LIBRARIES) && !entry.isDirectory())
                .sorted(Comparator.comparing(JarEntry::getName))
                .toList();
        String main = libraries.stream()
                .map(JarEntry::getName)
                .filter(name -> name.startsWith(MAIN))
                .findFirst()
                .orElseThrow(() -> new IOException("there is no " + MAIN + "*.jar in " + artifact.getName()));
        Path folder = cache().resolve("nodes-" + Integer.toHexString(contents(libraries)));
        if (!Files.exists(folder)) {
            unpack(artifact, libraries, folder);
        }
        return folder.resolve(main);
    }

    /** Returns a hash of the jar's entries, which distinguishes different builds of the same version. */
    private static int contents(List<JarEntry> entries) {
        return entries.stream()
                .map(entry -> entry.getName() + entry.getCrc())
                .toList()
                .hashCode();
    }

    private static Path cache() throws IOException {
        String given = System.getenv("XDG_CACHE_HOME");
        Path caches =
                given == null || given.isBlank() ? Path.of(System.getProperty("user.home"), ".cache") : Path.of(given);
        return Files.createDirectories(caches.resolve("raftlog"));
    }

    /** Unpacks into a temporary folder and renames it, so that other JVMs never see an incomplete distribution. */
    private static void unpack(JarFile artifact, List<JarEntry> entries, Path folder) throws IOException {
        Path work = Files.createTempDirectory(folder.getParent(), "unpacking-");
        try {
            for (JarEntry entry : entries) {
                Path file = work.resolve(entry.getName()).normalize();
                Files.createDirectories(file.getParent());
                try (InputStream content = artifact.getInputStream(entry)) {
                    Files.copy(content, file);
                }
            }
            Files.move(work, folder);
        } catch (FileSystemException e) {
            if (!Files.exists(folder)) {
                throw e;
            }
            // Another JVM has unpacked the same distribution first.
            FileTree.delete(work);
        }
    }
}
