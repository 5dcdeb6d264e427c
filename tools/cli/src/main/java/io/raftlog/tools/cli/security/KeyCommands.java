package io.raftlog.tools.cli.security;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.raftlog.common.OwnerOnly;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tls.ClusterAuthority;
import io.raftlog.tls.TlsFileException;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.command.Subcommand;
import io.raftlog.tools.cluster.LocalCluster;
import io.raftlog.tools.cluster.LocalKeys;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The commands that work on the cluster's file, {@code cluster.pem}. They need no cluster. */
final class KeyCommands {
    private KeyCommands() {}

    abstract static class FileCommand extends Subcommand {
        @Parameters(
                arity = "0..1",
                paramLabel = "FILE",
                description = "The cluster's file. Default: --security-file, else cluster.pem.")
        @Nullable
        Path file;

        final Path file() {
            return file != null ? file : Objects.requireNonNullElseGet(global().securityFile, this::defaultFile);
        }

        Path defaultFile() {
            return Path.of("cluster.pem");
        }

        final Path path() {
            return stdio().directory().resolve(file());
        }

        final ClusterAuthority read() {
            try {
                return ClusterAuthority.read(path());
            } catch (TlsFileException e) {
                throw CommandFailure.of(ErrorCode.CERTIFICATE_UNUSABLE, String.valueOf(e.getMessage()), e.hint());
            }
        }

        static void create(Path target, ClusterAuthority authority) throws IOException {
            try (FileChannel channel = OwnerOnly.open(target, StandardOpenOption.CREATE_NEW)) {
                Channels.newOutputStream(channel).write(authority.toPem().getBytes(US_ASCII));
                channel.force(true);
            }
        }
    }

    @Command(
            name = "init",
            description = {
                "Create the file that secures a cluster: a certificate authority (CA) and its key.",
                "Nodes issue their own certificates with it. Whoever can read it is the cluster's admin."
            })
    static final class Init extends FileCommand {
        /** The command's output with {@code -o json}. */
        private record Created(String file) {}

        @Override
        protected ExitCode run() throws IOException {
            try {
                create(path(), ClusterAuthority.create(Instant.now()));
            } catch (FileAlreadyExistsException e) {
                throw CommandFailure.usage(
                        path() + " exists already, and a cluster may depend on it",
                        "replace its CA:  " + ShellCommand.of("security rotate", file().toString()),
                        "or name a new file:  raftlog security init FILE");
            }
            output().print(
                            new Created(path().toString()),
                            created -> List.of(
                                    "wrote " + created.file() + "; keep it secret: whoever can read it is admin",
                                    "copy it to each node, and set security.file to it, or give it to:"
                                            + "  raftlog setup --security-file FILE",
                                    "clients need only its public part:  "
                                            + ShellCommand.of("security ca", file().toString()) + " > ca.pem"));
            return ExitCode.OK;
        }
    }

    @Command(
            name = "ca",
            description = "Print the certificate of the cluster's CA, for clients. It is not secret.",
            footer = {"", "If this directory has no cluster.pem, the default is the file of its local cluster."})
    static final class Ca extends FileCommand {
        /** The command's output with {@code -o json}. */
        private record Certificates(String pem) {}

        @Override
        Path defaultFile() {
            Path here = super.defaultFile();
            return Files.exists(stdio().directory().resolve(here))
                    ? here
                    : LocalCluster.open(defaultDataDirectory())
                            .flatMap(LocalCluster::keys)
                            .map(LocalKeys::clusterFile)
                            .orElse(here);
        }

        @Override
        protected ExitCode run() {
            output().print(
                            new Certificates(read().certificatesPem()),
                            certificates -> certificates.pem().lines().toList());
            return ExitCode.OK;
        }
    }

    @Command(
            name = "rotate",
            description = {
                "Take the next of the three steps that replace the cluster's CA, without a restart.",
                "Step 1 adds a new CA, step 2 makes it issue the certificates, and step 3 removes the old CA. After each"
                        + " step, copy the file to every node."
            })
    static final class Rotate extends FileCommand {
        private static final String COPY = "copy it to every node; a node reads it within 10 s";

        /** The command's output with {@code -o json}. */
        private record Rotated(String file, int step, List<String> next) {
            List<String> lines() {
                return Stream.concat(Stream.of("wrote " + file + ": step " + step + " of 3"), next.stream())
                        .toList();
            }
        }

        @Override
        protected ExitCode run() throws IOException {
            ClusterAuthority before = read();
            String name = path().toString();
            String again = "then:  " + ShellCommand.of("security rotate", file().toString());
            Rotated rotated = switch (before.rotation()) {
                case NONE ->
                    new Rotated(
                            name,
                            1,
                            List.of(
                                    COPY,
                                    "give clients both CAs:  " + ShellCommand.of("security ca", file().toString())
                                            + " > ca.pem",
                                    again));
                case NEW_TRUSTED -> {
                    confirm("Nodes and clients that lack the new CA of step 1 will no longer connect.", "rotate");
                    yield new Rotated(name, 2, List.of(COPY, "issue the certificates of users again", again));
                }
                case NEW_ISSUES -> {
                    confirm("Nodes that lack step 2, and users of the old CA, will no longer connect.", "rotate");
                    yield new Rotated(
                            name,
                            3,
                            List.of(
                                    COPY,
                                    "older copies of the file then open no connection, and lose those that they have"));
                }
            };
            replace(path().toRealPath(), before.rotate(Instant.now()));
            output().print(rotated, Rotated::lines);
            return ExitCode.OK;
        }

        /** Replaces the file atomically, and keeps its owner and mode, because a node may be reading it. */
        private static void replace(Path target, ClusterAuthority authority) throws IOException {
            Path temporary = target.resolveSibling(target.getFileName() + ".tmp");
            Files.deleteIfExists(temporary);
            try {
                create(temporary, authority);
                PosixFileAttributes before = Files.readAttributes(target, PosixFileAttributes.class);
                PosixFileAttributeView view = Files.getFileAttributeView(temporary, PosixFileAttributeView.class);
                view.setOwner(before.owner());
                view.setGroup(before.group());
                view.setPermissions(before.permissions());
                Files.move(temporary, target, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Files.deleteIfExists(temporary);
            }
        }
    }
}
