package io.raftlog.broker.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.broker.config.FoundingNodes;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.config.TextFile;
import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.metadata.FoundingId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.raft.RaftMember;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Which node a data directory belongs to.
 *
 * <p>Immutable.
 *
 * @param foundingNodes the founding members of the metadata group, whose addresses are stored in the directory's Raft
 *     logs
 */
record NodeIdentity(String clusterId, int nodeId, UUID directoryId, List<RaftMember> foundingNodes) {
    /**
     * The format version of the data directory. Other versions are rejected, because replaying their Raft logs could
     * give a different state.
     */
    static final int FORMAT = 1;

    static final String FILE = "node.identity";

    /**
     * The text of {@link #FILE} with a checksum. It lies among the Raft logs, because no version gives a directory a new identity
     * while those exist. So the copy is never outdated.
     */
    static final String COPY = "raft/node.identity.copy";

    private static final Logger LOG = LoggerFactory.getLogger(NodeIdentity.class);

    /** {@code RLNI}: raftlog node identity. */
    private static final int COPY_MAGIC = 0x524C4E49;

    /**
     * Checks the directory's identity against the configuration. Writes a new identity if the directory holds no data
     * yet, and restores a damaged one from its copy.
     */
    static NodeIdentity readOrWrite(Disk disk, Path directory, NodeConfig config)
            throws IOException, NodeStartException {
        Path file = directory.resolve(FILE);
        Optional<NodeIdentity> copied = readCopy(disk, directory, config);
        if (copied.isPresent()) {
            return copied.get();
        }
        if (Files.exists(file)) {
            NodeIdentity identity = read(file, load(file));
            identity.requireMatches(config, directory);
            return identity;
        }
        if (Files.exists(directory.resolve("raft")) || Files.exists(directory.resolve("partitions"))) {
            throw wrongDirectory(
                    directory + " holds the data of a node, but " + FILE + " that identifies the node is missing",
                    "restore " + file + ", or use an empty directory");
        }
        NodeIdentity identity = new NodeIdentity(
                config.clusterId(), config.nodeId(), FoundingId.newDirectoryId(Instant.now()), config.foundingNodes());
        identity.write(disk, file);
        return identity;
    }

    /** Returns the identity in the copy if that is intact and matches the configuration. Restores the original if it differs. */
    private static Optional<NodeIdentity> readCopy(Disk disk, Path directory, NodeConfig config) throws IOException {
        ChecksummedFile copy = copyIn(disk, directory);
        Optional<ByteBuffer> content = Files.exists(copy.path()) ? MirroredFile.intactContent(copy) : Optional.empty();
        if (content.isEmpty()) {
            return Optional.empty();
        }
        NodeIdentity identity;
        try {
            identity = read(
                    copy.path(), parse(UTF_8.decode(content.get().duplicate()).toString()));
            identity.requireMatches(config, directory);
        } catch (NodeStartException | IllegalArgumentException unusable) {
            return Optional.empty();
        }
        Path file = directory.resolve(FILE);
        if (!content.equals(textOf(file))) {
            LOG.warn("{} is missing or damaged, and is restored from {}", file, copy.path());
            disk.replace(file, content.get());
        }
        return Optional.of(identity);
    }

    /** Copies the identity that {@link #readOrWrite} has accepted. The directory of the Raft logs must exist. */
    static void writeCopy(Disk disk, Path directory) throws IOException {
        Optional<ByteBuffer> text = textOf(directory.resolve(FILE));
        if (text.isPresent() && !text.equals(MirroredFile.intactContent(copyIn(disk, directory)))) {
            MirroredFile.repair(copyIn(disk, directory), text.get());
        }
    }

    private static ChecksummedFile copyIn(Disk disk, Path directory) {
        return new ChecksummedFile(disk, directory.resolve(COPY), COPY_MAGIC, 1);
    }

    private static Optional<ByteBuffer> textOf(Path file) {
        try {
            return Optional.of(UTF_8.encode(TextFile.read(file)));
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }

    private static Properties parse(String text) throws IOException {
        Properties properties = new Properties();
        properties.load(new StringReader(text));
        return properties;
    }

    private static Properties load(Path file) throws IOException, NodeStartException {
        try {
            return parse(TextFile.read(file));
        } catch (CorruptLogException e) {
            throw wrongDirectory("damaged: " + e.getMessage(), "restore it from a copy");
        } catch (IllegalArgumentException e) {
            throw wrongDirectory(file + " is damaged: " + e.getMessage(), "restore it from a copy");
        }
    }

    private static NodeIdentity read(Path file, Properties properties) throws NodeStartException {
        try {
            if (properties.stringPropertyNames().stream().anyMatch(key -> key.startsWith("format"))) {
                throw wrongDirectory(
                        file
                                + " was written by a development build of raftlog, in formats that this version cannot read",
                        "run `raftlog backup` with the version that wrote it, then `raftlog restore` into a new"
                                + " cluster; `raftlog local destroy` discards a local cluster");
            }
            int format = Integer.parseInt(required(properties, "version"));
            if (format != FORMAT) {
                throw wrongDirectory(
                        file + " has format " + format + ", this version of raftlog understands " + FORMAT,
                        "run the version that wrote it, or a later one");
            }
            return new NodeIdentity(
                    required(properties, "cluster.id"),
                    Integer.parseInt(required(properties, "node.id")),
                    UUID.fromString(required(properties, "directory.id")),
                    FoundingNodes.parse(required(properties, "cluster.nodes")));
        } catch (IllegalArgumentException e) {
            throw wrongDirectory(file + " is damaged: " + e.getMessage(), "restore it from a copy");
        }
    }

    private static String required(Properties properties, String key) {
        String value = properties.getProperty(key);
        if (value == null) {
            throw new IllegalArgumentException(key + " is missing");
        }
        return value;
    }

    private void requireMatches(NodeConfig config, Path directory) throws NodeStartException {
        if (!clusterId.equals(config.clusterId())) {
            throw wrongDirectory(
                    directory + " belongs to cluster \"" + clusterId + "\", the configuration says \""
                            + config.clusterId() + "\"",
                    "correct cluster.id, or set data.dir to a directory of the configured cluster");
        }
        if (nodeId != config.nodeId()) {
            throw wrongDirectory(
                    directory + " belongs to node " + nodeId + ", the configuration says " + config.nodeId(),
                    "correct node.id, or set data.dir to the directory of the configured node");
        }
        if (!foundingNodes.equals(config.foundingNodes())) {
            throw wrongDirectory(
                    directory + " was founded by " + FoundingNodes.format(foundingNodes) + ", the configuration says "
                            + FoundingNodes.format(config.foundingNodes()),
                    "set cluster.nodes to the founding nodes; nodes that join later need not be listed");
        }
    }

    /** Writes the file atomically and durably, because the node could not start with a torn identity file. */
    private void write(Disk disk, Path file) throws IOException {
        Properties properties = new Properties();
        properties.setProperty("version", String.valueOf(FORMAT));
        properties.setProperty("cluster.id", clusterId);
        properties.setProperty("node.id", String.valueOf(nodeId));
        properties.setProperty("directory.id", directoryId.toString());
        properties.setProperty("cluster.nodes", FoundingNodes.format(foundingNodes));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        properties.store(bytes, "Whose data this directory holds. Written once; do not edit.");
        disk.replace(file, ByteBuffer.wrap(bytes.toByteArray()));
    }

    private static NodeStartException wrongDirectory(String message, String hint) {
        return new NodeStartException(ErrorCode.WRONG_DATA_DIRECTORY, message, hint);
    }
}
