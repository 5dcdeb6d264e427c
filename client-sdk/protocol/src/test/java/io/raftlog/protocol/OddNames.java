package io.raftlog.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.common.FileTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Valid ids that a shell, a terminal, a parser of options or a file system could take for syntax. */
public final class OddNames {
    /** What no terminal may be sent within a line. */
    public static final String CONTROL = "[\\p{Cc}\\u2028\\u2029\\u061c\\u200e\\u200f\\u202a-\\u202e\\u2066-\\u2069]";

    private static final List<String> PARTS = List.of(
            "a",
            "1",
            "Aa",
            "BB",
            "_",
            " ",
            "-",
            "--",
            "-v",
            "--apply",
            "-1",
            ".",
            "..",
            "/",
            "../",
            "=",
            "@",
            ",",
            "%s",
            "'",
            "\"",
            "\\",
            "$",
            "$HOME",
            "$(echo x)",
            "`echo x`",
            ";echo x",
            "|",
            "&",
            "*",
            "?",
            "[a]",
            "{a,b}",
            "~",
            "#",
            "!",
            "(",
            "<",
            "\n",
            "\r",
            "\t",
            "\u001b[2J",
            "\u007f",
            "\u009b",
            "\u2028",
            "\u202e",
            "\u2066",
            "\u200f",
            "é",
            "😀");

    private OddNames() {}

    /** Each part alone, the longest names, and so many random sequences of parts. */
    public static List<String> sample(RandomGenerator random, int sequences) {
        Stream<String> chosen = Stream.of(
                "",
                "amy.q;echo x",
                "';echo x;\n'",
                "t".repeat(Names.MAX_LENGTH),
                "t".repeat(Names.MAX_LENGTH - 2) + "Aa",
                "t".repeat(Names.MAX_LENGTH - 2) + "BB",
                "a" + "😀".repeat(60),
                "'".repeat(Names.MAX_ID_BYTES),
                "\n".repeat(Names.MAX_ID_BYTES));
        Stream<String> drawn = Stream.generate(() -> random.ints(random.nextInt(2, 6), 0, PARTS.size())
                        .mapToObj(PARTS::get)
                        .collect(Collectors.joining()))
                .limit(sequences);
        return Stream.of(PARTS.stream(), chosen, drawn)
                .flatMap(each -> each)
                .distinct()
                .toList();
    }

    /**
     * Returns the arguments that {@code raftlog} gets from each command. In this shell it only prints them, no other program
     * can be found, and the working directory is new and has one file for patterns to match.
     */
    public static List<List<String>> argumentsOf(String shell, List<String> commands) throws IOException {
        Path directory = Files.createTempDirectory("raftlog-shell");
        try {
            Files.createFile(directory.resolve("a"));
            Path script = Files.writeString(
                    directory.resolve("script"),
                    "PATH=/nonexistent\nraftlog() { printf '%s\\0' \"$@\"; printf '\\1'; }\n"
                            + String.join("\n", commands));
            Process process = new ProcessBuilder(shell, script.toString())
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .start();
            process.getOutputStream().close();
            String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
            assertThat(printed).as("the output of %s", shell).matches("(?s)\\A(?:[^\\x01]*+(?<=\\x00)\\x01)++");
            return Stream.of(printed.split("\0\1"))
                    .map(each -> List.of(each.split("\0", -1)))
                    .toList();
        } finally {
            FileTree.delete(directory);
        }
    }
}
