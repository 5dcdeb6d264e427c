package io.raftlog.tools.cluster;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.protocol.ErrorCode;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The class path of a node process. In a distribution it is {@code lib/raftlog-cli-*.jar}, whose manifest references
 * the other jars in {@code lib} but not those in {@code lib/verify}.
 */
public final class NodeClassPath {
    /**
     * The main class of the {@code raftlog} command. It is referenced by name, because its module depends on this one.
     */
    public static final String MAIN_CLASS = "io.raftlog.tools.cli.Main";

    private static final String MAIN_JAR = "raftlog-cli-*.jar";

    private NodeClassPath() {}

    /** The class path for a node of this build. Outside a distribution, as in an IDE, it is this JVM's class path. */
    public static String ofThisBuild() {
        Path location = codeLocation(NodeClassPath.class);
        if (!Files.isRegularFile(location)) {
            return ofThisJvm();
        }
        // Tests that Maven runs after packaging use the distribution, because its CDS archive makes nodes start faster.
        String packaged = System.getProperty("raftlog.test.distribution", "");
        Path lib = packaged.isEmpty() ? location.resolveSibling("") : Path.of(packaged, "lib");
        return mainJar(lib).orElseGet(NodeClassPath::ofThisJvm);
    }

    /** The node's own classes come first, because they replace two of Kafka's. */
    private static String ofThisJvm() {
        return codeLocation(NodeConfig.class) + File.pathSeparator + System.getProperty("java.class.path");
    }

    /** Like {@link #ofThisBuild}, with the jars in {@code lib/verify}. The console's Faults page needs them. */
    static String withVerify() {
        String node = ofThisBuild();
        return node.contains(File.pathSeparator)
                ? node
                : node + File.pathSeparator + Path.of(node).resolveSibling("verify") + File.separator + "*";
    }

    /**
     * The class path for an unpacked distribution. Throws {@link LocalClusterException} if the directory is not a
     * distribution.
     */
    static String of(Path distribution) {
        return mainJar(distribution.resolve("lib"))
                .orElseThrow(() -> new LocalClusterException(
                        ErrorCode.NOT_FOUND,
                        distribution + " is not a raftlog distribution: it has no lib/" + MAIN_JAR,
                        "name the directory that has bin, conf and lib"));
    }

    private static Optional<String> mainJar(Path lib) {
        try (DirectoryStream<Path> jars = Files.newDirectoryStream(lib, MAIN_JAR)) {
            for (Path jar : jars) {
                // Resolve symbolic links, because a CDS archive is valid only for the class path that it was dumped
                // with.
                return Optional.of(jar.toRealPath().toString());
            }
            return Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static Path codeLocation(Class<?> type) {
        try {
            return Path.of(
                    type.getProtectionDomain().getCodeSource().getLocation().toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException("cannot locate the classes of a node", e);
        }
    }
}
