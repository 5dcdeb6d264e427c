package io.raftlog.tools.cli.command;

import io.raftlog.client.Profile;
import io.raftlog.common.OwnerOnly;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.SecretFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The saved profiles of this operating system user: one file {@code NAME.properties} each, in {@code
 * $XDG_CONFIG_HOME/raftlog} or {@code ~/.config/raftlog}. The file {@code current} names the one that is in use.
 */
public final class Profiles {
    private static final String SUFFIX = ".properties";
    private static final String CURRENT = "current";

    private final Stdio stdio;
    private final Optional<Path> directory;

    public Profiles(Stdio stdio) {
        this.stdio = stdio;
        this.directory = stdio.variable("XDG_CONFIG_HOME")
                .or(() -> stdio.variable("HOME").map(home -> home + "/.config"))
                .map(configuration -> stdio.directory().resolve(configuration).resolve("raftlog"));
    }

    public List<String> names() throws IOException {
        if (directory.filter(Files::isDirectory).isEmpty()) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory())) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.endsWith(SUFFIX))
                    .map(name -> name.substring(0, name.length() - SUFFIX.length()))
                    .sorted()
                    .toList();
        }
    }

    /** Reads the saved profile of this name, or else the file with this path. */
    public Profile read(String nameOrPath) {
        Path file = isSaved(nameOrPath) ? file(nameOrPath) : stdio.directory().resolve(nameOrPath);
        if (!Files.exists(file)) {
            throw unknown(nameOrPath);
        }
        try {
            return Profile.read(file);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(
                    String.valueOf(e.getMessage()), "print a profile:  raftlog user config NAME --for raftlog");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the profile " + file, e);
        }
    }

    public boolean isSaved(String name) {
        return directory.isPresent() && Names.isName(name) && Files.exists(file(name));
    }

    /** Writes a profile that only its owner can read, and returns its file. */
    public Path save(String name, String properties) throws IOException {
        OwnerOnly.createDirectory(directory());
        return SecretFile.write(file(name), properties);
    }

    public void delete(String name) throws IOException {
        requireSaved(name);
        if (current().equals(Optional.of(name))) {
            useNone();
        }
        Files.delete(file(name));
    }

    /** The profile for commands that name no cluster. */
    public Optional<String> current() {
        Optional<Path> file = directory.map(each -> each.resolve(CURRENT)).filter(Files::exists);
        try {
            return file.isEmpty()
                    ? Optional.empty()
                    : Optional.of(Files.readString(file.get()).strip());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public void use(String name) throws IOException {
        requireSaved(name);
        SecretFile.write(directory().resolve(CURRENT), name + "\n");
    }

    public void useNone() throws IOException {
        Files.deleteIfExists(directory().resolve(CURRENT));
    }

    private void requireSaved(String name) {
        if (!isSaved(name)) {
            throw unknown(name);
        }
    }

    private static CommandFailure unknown(String name) {
        return CommandFailure.of(
                ErrorCode.NOT_FOUND, "there is no profile \"" + name + "\"", "list them:  raftlog profile list");
    }

    private Path file(String name) {
        Names.check("profile name", name).ifPresent(refusal -> {
            throw CommandFailure.usage(refusal.message(), refusal.hint());
        });
        return directory().resolve(name + SUFFIX);
    }

    private Path directory() {
        return directory.orElseThrow(() -> CommandFailure.usage("profiles need $HOME or $XDG_CONFIG_HOME"));
    }
}
