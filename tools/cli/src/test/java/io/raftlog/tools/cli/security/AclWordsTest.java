package io.raftlog.tools.cli.security;

import static io.raftlog.model.Acl.Operation.ALTER_CONFIGS;
import static io.raftlog.model.Acl.Operation.DESCRIBE_CONFIGS;
import static io.raftlog.model.Acl.Operation.READ;
import static io.raftlog.model.Acl.PatternType.LITERAL;
import static io.raftlog.model.Acl.PatternType.PREFIXED;
import static io.raftlog.model.Acl.PermissionType.DENY;
import static io.raftlog.model.Acl.ResourceType.CLUSTER;
import static io.raftlog.model.Acl.ResourceType.GROUP;
import static io.raftlog.model.Acl.ResourceType.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.model.Acl;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.cli.ShellWords;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class AclWordsTest {
    static Stream<Acl> rules() {
        return Stream.of(
                Acl.allow("shop", READ, TOPIC, "orders.", PREFIXED),
                Acl.allow("*", READ, TOPIC, "*", LITERAL),
                Acl.allow("shop", ALTER_CONFIGS, CLUSTER, Acl.CLUSTER_NAME, LITERAL),
                Acl.allow("shop", READ, GROUP, "all*", LITERAL),
                Acl.allow("shop", READ, GROUP, "*", PREFIXED),
                Acl.allow("--deny", READ, GROUP, "--host=1", LITERAL),
                Acl.allow("Group:hr", READ, GROUP, "a", LITERAL),
                new Acl("Group:hr", "*", READ, DENY, TOPIC, "payroll", LITERAL),
                Acl.allow("User:ann", READ, GROUP, "a,b", LITERAL),
                Acl.allow("o'hara", READ, GROUP, "$(exit 1); `x` \"ü\" \\ ~ #", LITERAL),
                new Acl("User:shop", "::1", READ, DENY, TOPIC, "payroll", LITERAL));
    }

    @ParameterizedTest
    @MethodSource("rules")
    void thePrintedCommandOfARuleMeansThatRule(Acl rule) throws Exception {
        List<String> arguments =
                ShellWords.argumentsOf(ShellCommand.ofAcl("add", rule).toString());

        assertThat(arguments).startsWith("acl", "add");
        assertThat(parse(arguments.stream().skip(2).toArray(String[]::new))).containsExactly(rule);
    }

    @Test
    void kafkasSpellingsAreUnderstood() {
        assertThat(parse("User:shop", "Read,DescribeConfigs,ALTER_CONFIGS", "Topic", "orders"))
                .containsExactlyElementsOf(Stream.of(READ, DESCRIBE_CONFIGS, ALTER_CONFIGS)
                        .map(operation -> Acl.allow("shop", operation, TOPIC, "orders", LITERAL))
                        .toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"*.orders", "a*b", "^orders$", "orders|payments", ""})
    void aPatternThatNoTopicCanMatchIsRefused(String pattern) {
        assertThatThrownBy(() -> parse("shop", "read", "topic", pattern)).hasMessageContaining("no topic can match");
    }

    @Test
    void aMissingNameDoesNotMeanAll() {
        assertThatThrownBy(() -> parse("shop", "read", "group")).hasMessage("the name of the group is missing");
    }

    private static List<Acl> parse(String... arguments) {
        return CommandLine.populateCommand(new AclCommand.Add(), arguments).rules();
    }
}
