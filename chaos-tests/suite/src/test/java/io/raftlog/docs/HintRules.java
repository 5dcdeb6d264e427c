package io.raftlog.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that no command for users to paste gets a name by concatenation. */
class HintRules {
    /** A string that ends within a command, and the expression that is appended to it. */
    private static final Pattern APPENDED = Pattern.compile(
            "(?:(?:\"|: |  |; see |\\./)raftlog (?:acl|backup|bench|cluster|config|console|consume|debug|explain|group|local|mirror|node"
                    + "|partition|produce|profile|quota|restore|security|server|setup|topic|transaction|user|verify|whoami)"
                    + "|: +(?:rm|df|chown|export|openssl))(?: [\\w.=-]+)*[ =]\"\\s+\\+ ([^\"\\s][^\\s,;]*)");

    /** Quoted words, constants, numbers, and the keys and codes that raftlog itself defines. */
    private static final Pattern HARMLESS = Pattern.compile("Names\\.shellWord\\(.*|(\\w+\\.)?[A-Z_]+\\)*"
            + "|(id|node|nodeId|node\\.nodeId\\(\\)|lost\\.first\\(\\)|\\(Collections\\.max\\(taken\\)"
            + "|\\(mode|inMs|key\\.name|changed\\.get\\(\\)|view\\.key\\(\\)|error\\.code\\(\\))\\)*");

    @Test
    void namesInCommandsGoThroughShellCommand() throws IOException {
        List<String> appended = new ArrayList<>();
        List<String> unquoted = new ArrayList<>();
        for (Path file : Repository.files("/src/main/java/", ".java")) {
            APPENDED.matcher(Files.readString(file)).results().forEach(found -> {
                appended.add(found.group());
                if (!HARMLESS.matcher(found.group(1)).matches()) {
                    unquoted.add(file.getFileName() + ": " + found.group());
                }
            });
        }

        assertThat(appended).isNotEmpty();
        assertThat(unquoted)
                .as("use ShellCommand, or Names.shellWord for another program")
                .isEmpty();
    }

    @Test
    void alertsQuoteGroupIdsInOnePlace() throws IOException {
        String alerts =
                Repository.read("tools/cli/src/main/resources/io/raftlog/tools/cli/monitoring/raftlog-alerts.yml");

        assertThat(alerts)
                .as("use run: *describe, and replace the control characters in a summary")
                .doesNotContainPattern("run: \".*\\{\\{(?! \\$labels\\.code )")
                .doesNotContainPattern("\\{\\{ *(\\$labels|\\.Labels)\\.(group|holder) *}}");
    }
}
