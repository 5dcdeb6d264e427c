package io.raftlog.tools.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.tools.admin.output.ExitCode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Somebody who runs commands. A command is split at its spaces. */
public record Operator(Path directory, Map<String, String> environment, String input) {
    Operator with(String variable, String value) {
        Map<String, String> more = new HashMap<>(environment);
        more.put(variable, value);
        return new Operator(directory, more, input);
    }

    Operator withInput(String text) {
        return new Operator(directory, environment, text);
    }

    TestStdio stdio() {
        return TestStdio.create(directory, environment, input);
    }

    public String run(String command) {
        return run(List.of(command.split(" ")));
    }

    public String run(List<String> arguments) {
        TestStdio run = stdio();
        int exitCode = run.run(arguments.toArray(String[]::new));
        assertThat(exitCode).as("%s: %s", arguments, run.stderr()).isZero();
        return run.stdout();
    }

    JsonNode json(String command) throws IOException {
        return new ObjectMapper().readTree(run(command + " -o json"));
    }

    /** Returns standard error. */
    String fails(ExitCode expected, String command) {
        TestStdio run = stdio();
        int exitCode = run.run(command.split(" "));
        assertThat(exitCode).as("%s: %s%s", command, run.stdout(), run.stderr()).isEqualTo(expected.number());
        return run.stderr();
    }
}
