package io.raftlog.tools.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.OutputStreamAppender;
import io.raftlog.model.Acl;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.OddNames;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tier.Slow;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ErrorReport;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Output;
import io.raftlog.tools.admin.output.OutputFormat;
import io.raftlog.tools.cli.command.Subcommand;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** Sends {@link OddNames} through what the command line prints, and printed commands back through a shell and the parser. */
@Slow("builds all commands, and runs a shell and promtool")
class OddNamesTest {
    private static final List<String> NAMES = OddNames.sample(new Random(Long.getLong("raftlog.seed", 1)), 100);
    private static final JsonMapper JSON = new JsonMapper();

    private final CommandLine parser = Main.commandLine(TestStdio.create().stdio());

    @Test
    void anOperandOfAHintIsParsedAsThatOperand() throws IOException {
        assertThat(parsed(name -> ShellCommand.of("group undo", name).with("--apply"), command -> {
                    assertThat(command.hasMatchedOption("--apply")).isTrue();
                    return command.matchedPositional(0).originalStringValues();
                }))
                .isEqualTo(NAMES.stream().map(List::of).toList());
    }

    @Test
    void aValueOfAHintIsParsedAsThatValue() throws IOException {
        assertThat(parsed(
                        name -> ShellCommand.of("consume", "orders").with("-g", name),
                        command -> command.matchedOption("-g").originalStringValues()))
                .isEqualTo(NAMES.stream().map(List::of).toList());
    }

    @Test
    void theCommandForARuleNamesItsUserAndItsResource() throws IOException {
        assertThat(parsed(
                        name -> ShellCommand.ofAcl(
                                "add",
                                Acl.allow(
                                        "-u",
                                        Acl.Operation.READ,
                                        Acl.ResourceType.GROUP,
                                        name + "x",
                                        Acl.PatternType.PREFIXED)),
                        command -> command.matchedPositionals().stream()
                                .flatMap(each -> each.originalStringValues().stream())
                                .toList()))
                .isEqualTo(NAMES.stream()
                        .map(name -> List.of("-u", "read", "group", name + "x*"))
                        .toList());
    }

    @Test
    void theHintToApplyAPlanRepeatsItsArguments() throws IOException {
        var plan = new Plan();
        new CommandLine(plan).parseArgs("--exclude", "a*");

        assertThat(plan.pattern).isEqualTo("a*");
        assertThat(OddNames.argumentsOf("bash", List.of(plan.hint())))
                .containsExactly(List.of("--exclude", "a*", "--apply"));
    }

    private static final class Plan extends Subcommand {
        @Option(names = "--exclude")
        String pattern = "";

        String hint() {
            return command().with("--apply").toString();
        }

        @Override
        protected ExitCode run() {
            return ExitCode.OK;
        }
    }

    @Test
    void anErrorHasOneLineForItsMessageAndOneForEachAdvice() {
        for (String name : NAMES) {
            assertThat(ErrorReport.of(CommandFailure.usage(name, name)).lines())
                    .hasSize(2)
                    .allSatisfy(line -> assertThat(line).doesNotContainPattern(OddNames.CONTROL));
        }
    }

    @Test
    void aWrongArgumentControlsNoTerminal() {
        String odd = "x\nforged\u001b[2J\u202e";
        for (String[] arguments : new String[][] {{"version", odd}, {"explain", odd, "-v"}}) {
            TestStdio run = TestStdio.create();

            assertThat(run.run(arguments)).isNotZero();
            assertHarmless(run.stderr());
        }
    }

    @Test
    void theLogOfACommandControlsNoTerminal() throws Exception {
        var context = new LoggerContext();
        context.setMDCAdapter(new LogbackMDCAdapter());
        var configurator = new JoranConfigurator();
        configurator.setContext(context);
        configurator.doConfigure(Main.class.getResource("/logback.xml"));
        var written = new ByteArrayOutputStream();
        ((OutputStreamAppender<?>) context.getLogger("ROOT").getAppender("stderr")).setOutputStream(written);
        String odd = "x\nforged\u001b[2J\u202e";

        context.getLogger("io.raftlog.Plain").error("ordinary");
        context.getLogger("io.raftlog.Odd").error(odd, new IllegalStateException(odd));

        assertThat(written.toString(UTF_8))
                .startsWith("ERROR Plain: ordinary\nERROR Odd: x")
                .contains("\njava.lang.IllegalStateException: x");
        assertHarmless(written.toString(UTF_8));
    }

    @Test
    void jsonAndYamlKeepEveryNameAndControlNoTerminal() {
        var yaml = new YAMLMapper();
        for (String name : NAMES) {
            for (OutputFormat format : List.of(OutputFormat.JSON, OutputFormat.YAML)) {
                TestStdio run = TestStdio.create();

                new Output(run.stdio().out(), format).print(Map.of("id", name), _ -> List.of());

                JsonNode read = (format == OutputFormat.JSON ? JSON : yaml).readTree(run.stdout());
                assertThat(read.get("id").asString()).as(run.stdout()).isEqualTo(name);
                assertThat(run.stdout().replaceAll("[\n\t]", "")).doesNotContainPattern(OddNames.CONTROL);
            }
        }
    }

    @Test
    void theCommandOfAnAlertDescribesItsGroup(@TempDir Path folder) throws IOException {
        List<String> groups = NAMES.stream()
                .filter(name -> !name.isEmpty() && name.length() <= Names.MAX_LENGTH)
                .toList();
        List<String> commands =
                groups.stream().map(OddNamesTest::commandOfAlert).toList();
        List<Object> series = new ArrayList<>();
        List<Object> alerts = new ArrayList<>();
        for (String group : groups) {
            expectAlert(group, commandOfAlert(group), series, alerts);
        }
        expectAlert("billing\0x", commandOfAlert("billing\0x"), series, alerts);
        expectAlert("g".repeat(200) + "..." + "0".repeat(36), "raftlog group lag", series, alerts);
        TestStdio run = TestStdio.create();
        run.run("generate", "alerts");
        Files.writeString(folder.resolve("rules.yml"), run.stdout());
        var expectation = Map.of("eval_time", "0m", "alertname", "RaftlogQueueNearsRetention", "exp_alerts", alerts);
        var test = Map.of("interval", "1m", "input_series", series, "alert_rule_test", List.of(expectation));
        Path cases = Files.writeString(
                folder.resolve("cases.yml"),
                Names.escapedJson(
                        JSON.writeValueAsString(Map.of("rule_files", List.of("rules.yml"), "tests", List.of(test)))));

        assertThat(Prometheus.run(
                        Prometheus.programs().resolve("promtool").toString(), "test", "rules", cases.toString()))
                .contains("SUCCESS");
        assertThat(OddNames.argumentsOf("bash", commands).stream()
                        .map(each -> parse(each)
                                .matchedPositional(0)
                                .originalStringValues()
                                .getFirst()))
                .containsExactlyElementsOf(groups);
    }

    /** A template cannot escape single characters by their value, so it escapes all bytes of an id with a control character. */
    private static String commandOfAlert(String group) {
        return Names.escaped(group).equals(group)
                ? ShellCommand.of("group describe", group).toString()
                : "raftlog group describe " + (group.startsWith("-") ? "-- " : "") + "$'"
                        + HexFormat.of()
                                .withPrefix("\\x")
                                .formatHex(group.replace('\0', '\uFFFD').getBytes(UTF_8)) + "'";
    }

    private static void expectAlert(String group, String command, List<Object> series, List<Object> alerts) {
        String quoted = JSON.writeValueAsString(group);
        series.add(Map.of("series", "raftlog_queue_retention_ratio{topic=\"t\", group=" + quoted + "}", "values", "1"));
        String summary = "retention will delete records of t that are unfinished or dead in the queue "
                + group.replaceAll(OddNames.CONTROL, "?");
        alerts.add(Map.of(
                "exp_labels", Map.of("severity", "critical", "topic", "t", "group", group),
                "exp_annotations", Map.of("summary", summary, "run", command)));
    }

    private <T> List<T> parsed(Function<String, ShellCommand> hint, Function<ParseResult, T> read) throws IOException {
        return OddNames.argumentsOf(
                        "bash",
                        NAMES.stream().map(hint).map(ShellCommand::toString).toList())
                .stream()
                .map(arguments -> read.apply(parse(arguments)))
                .toList();
    }

    private ParseResult parse(List<String> arguments) {
        ParseResult command = parser.parseArgs(arguments.toArray(String[]::new));
        while (command.hasSubcommand()) {
            command = command.subcommand();
        }
        return command;
    }

    private static void assertHarmless(String printed) {
        assertThat(printed).contains("forged").doesNotContain("\nforged");
        assertThat(printed.replaceAll("[\n\t]", "")).doesNotContainPattern(OddNames.CONTROL);
    }
}
