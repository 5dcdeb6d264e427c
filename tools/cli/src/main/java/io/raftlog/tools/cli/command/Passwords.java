package io.raftlog.tools.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.output.CommandFailure;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads passwords from files and from the terminal. */
public final class Passwords {
    private static final int MAX_BYTES = 1_024;

    private Passwords() {}

    /** Returns the first line of the file, or of standard input if the file is {@code -}. A terminal does not show it. */
    public static String read(Stdio stdio, Path file) {
        try {
            if (file.toString().equals("-")) {
                return stdio.isInteractive()
                        ? readHidden(stdio, "password")
                        : firstLine(stdio.in(), "the first line of standard input");
            }
            try (InputStream in = Files.newInputStream(stdio.directory().resolve(file))) {
                return firstLine(in, "the first line of " + file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the password in " + file, e);
        }
    }

    /**
     * Asks for a password without showing it.
     *
     * @param alternative how to give the password if there is no terminal
     */
    public static String prompt(Stdio stdio, GlobalOptions options, String what, String alternative) {
        if (options.noInput || !stdio.isInteractive()) {
            throw CommandFailure.usage("the " + what + " is needed, and there is no terminal to ask on", alternative);
        }
        return readHidden(stdio, what);
    }

    private static String readHidden(Stdio stdio, String what) {
        // Java's Console is absent if standard output is redirected, as it is for a configuration.
        Thread restore = new Thread(() -> endPrompt(stdio), "echo");
        Runtime.getRuntime().addShutdownHook(restore);
        stty("-echo");
        try {
            stdio.err().print(Names.escaped(what) + ": ");
            stdio.err().flush();
            return firstLine(stdio.in(), "the password");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the password", e);
        } finally {
            endPrompt(stdio);
            Runtime.getRuntime().removeShutdownHook(restore);
        }
    }

    private static void endPrompt(Stdio stdio) {
        stty("echo");
        stdio.err().println();
    }

    private static void stty(String setting) {
        try {
            if (new ProcessBuilder("stty", setting)
                            .inheritIO()
                            .start()
                            .onExit()
                            .join()
                            .exitValue()
                    != 0) {
                throw new IOException("stty has failed");
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot hide the password on this terminal", e);
        }
    }

    /** Reads no further than the line's end, because the rest of standard input may be the command's data. */
    private static String firstLine(InputStream in, String subject) throws IOException {
        var line = new ByteArrayOutputStream();
        for (int next = in.read(); next >= 0 && next != '\n'; next = in.read()) {
            if (line.size() == MAX_BYTES) {
                throw CommandFailure.usage(subject + " is longer than " + MAX_BYTES + " bytes");
            }
            line.write(next);
        }
        String password = line.toString(UTF_8).replaceFirst("\r$", "");
        if (password.isEmpty()) {
            throw CommandFailure.usage(subject + " is empty");
        }
        if (password.indexOf('\uFFFD') >= 0) {
            throw CommandFailure.usage(subject + " is not text in UTF-8");
        }
        return password;
    }
}
