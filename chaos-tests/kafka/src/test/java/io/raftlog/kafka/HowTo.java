package io.raftlog.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Runs the commands of a how-to one by one, and compares their output with what the page shows. The test does what happens
 * between them.
 *
 * <p>Confined to one thread.
 */
final class HowTo {
    /** Matches a command after a prompt. Group 1 has its arguments, and group 2 its output. */
    private static final Pattern STEP = Pattern.compile("(?m)^\\$ raftlog (.*)\n((?:(?!\\$ |```).*\n)*)");

    private final Commands commands;
    private final Map<String, String> addresses;
    private final Queue<MatchResult> steps;

    /** @param addresses maps the addresses of the page to real ones */
    HowTo(String page, Commands commands, Map<String, String> addresses) throws IOException {
        this.commands = commands;
        this.addresses = addresses;
        this.steps = new ArrayDeque<>(STEP.matcher(Files.readString(Path.of("../../docs/how-to", page)))
                .results()
                .toList());
    }

    /** The commands that have not been run. */
    List<String> remaining() {
        return steps.stream().map(step -> "raftlog " + step.group(1)).toList();
    }

    /** Runs the next command, which must succeed. */
    void run() throws Exception {
        MatchResult step = steps.remove();
        assertThat(shape(commands.run(real(step.group(1))))).as(step.group(1)).isEqualTo(shape(real(step.group(2))));
    }

    /** Repeats the next command until it has the output of the page. */
    void repeat() {
        MatchResult step = steps.remove();
        await().atMost(KafkaClients.DEADLINE)
                .pollInSameThread()
                .untilAsserted(() ->
                        assertThat(shape(commands.run(real(step.group(1))))).isEqualTo(shape(real(step.group(2)))));
    }

    /** Starts the next command, and waits until it has printed the lines of the page. There may be others between them. */
    Commands.Command follow() throws IOException {
        MatchResult step = steps.remove();
        Commands.Command command = commands.start(real(step.group(1))).awaitOutput("in sync");
        assertThat(shape(command.printed()).lines())
                .containsSubsequence(shape(real(step.group(2))).lines().toList());
        return command;
    }

    private String real(String text) {
        return addresses.entrySet().stream()
                .reduce(
                        text,
                        (result, address) -> result.replace(address.getKey(), address.getValue()),
                        String::concat);
    }

    /** Masks ids, durations and sizes. */
    private static String shape(String printed) {
        return printed.replaceAll("\\S+/raftlog-tails/(\\S+)-\\p{XDigit}{8}\\.jsonl", "$1")
                .replaceAll("local-\\p{XDigit}{8}|(?<![\\w-])[\\w-]{22}(?![\\w-])", "ID")
                .replaceAll("\\b[\\d,.]+ m?s\\b", "TIME")
                .replaceAll("\\b[\\d,.]+ [KM]?B\\b", "SIZE")
                .replaceAll(" {2,}", "  ")
                .strip();
    }
}
