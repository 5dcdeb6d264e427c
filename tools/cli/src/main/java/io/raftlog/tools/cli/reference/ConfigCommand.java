package io.raftlog.tools.cli.reference;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.metadata.DidYouMean;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.admin.output.Table;
import io.raftlog.tools.cli.command.Subcommand;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "config",
        description = "Explain the configuration keys of nodes and topics.",
        subcommands = {ConfigCommand.ListKeys.class, ConfigCommand.Explain.class})
public final class ConfigCommand {
    @Command(
            name = "list",
            description = "List all keys of a node's configuration, or of a topic's, with their defaults.")
    static final class ListKeys extends Subcommand {
        @Option(names = "--topic", description = "The keys of a topic instead of a node's.")
        boolean ofTopic;

        @Override
        protected ExitCode run() {
            output().print(
                            ConfigKeyView.all(ofTopic ? TopicConfigs.definitions() : NodeConfig.definitions()),
                            this::table);
            return ExitCode.OK;
        }

        private List<String> table(List<ConfigKeyView> keys) {
            Table table = output().isWide()
                    ? new Table("KEY", "TYPE", "DEFAULT", "ALLOWED", "MEANING")
                    : new Table("KEY", "TYPE", "DEFAULT", "ALLOWED");
            for (ConfigKeyView key : keys) {
                if (output().isWide()) {
                    table.row(key.key(), key.type(), key.defaultText(), key.allowed(), key.meaning());
                } else {
                    table.row(key.key(), key.type(), key.defaultText(), key.allowed());
                }
            }
            return table.lines();
        }
    }

    @Command(name = "explain", description = "Explain a configuration key, its default and the allowed values.")
    static final class Explain extends Subcommand {
        @Parameters(paramLabel = "KEY", description = "A key such as node.id or retention.ms; see raftlog config list.")
        String key;

        @Option(names = "--topic", description = "Explain the topic key, even if there is a node key of the same name.")
        boolean ofTopic;

        @Override
        protected ExitCode run() {
            List<ConfigKeyView> ofNodes = ofTopic ? List.of() : ConfigKeyView.all(NodeConfig.definitions());
            List<ConfigKeyView> ofTopics = ConfigKeyView.all(TopicConfigs.definitions());
            Optional<ConfigKeyView> node = find(ofNodes);
            if (node.isPresent()) {
                output().print(node.get(), view -> lines(view, nodeKey(view)));
            } else {
                List<ConfigKeyView> all =
                        Stream.concat(ofNodes.stream(), ofTopics.stream()).toList();
                output().print(find(ofTopics).orElseThrow(() -> unknown(all)), view -> lines(view, topicKey(view)));
            }
            return ExitCode.OK;
        }

        private Optional<ConfigKeyView> find(List<ConfigKeyView> views) {
            return views.stream().filter(view -> view.key().equals(key)).findFirst();
        }

        private static String nodeKey(ConfigKeyView view) {
            String variable = "RAFTLOG_" + view.key().toUpperCase(Locale.ROOT).replace('.', '_');
            return "in the file of --config, by $" + variable + ", or with --set " + view.key() + "=VALUE";
        }

        private static String topicKey(ConfigKeyView view) {
            return "raftlog topic create TOPIC -c " + view.key() + "=VALUE, later raftlog topic alter";
        }

        private static List<String> lines(ConfigKeyView view, String howToSet) {
            return List.of(
                    view.key() + "   " + view.type() + ", default " + view.defaultText(),
                    "  " + view.meaning(),
                    "  allowed:  " + (view.allowed().isEmpty() ? "any " + view.type() : view.allowed()),
                    "  set it:   " + howToSet);
        }

        private CommandFailure unknown(List<ConfigKeyView> all) {
            List<String> suggestions =
                    DidYouMean.closest(key, all.stream().map(ConfigKeyView::key).toList());
            String list = "list them:  raftlog config list";
            String message = "there is no configuration key \"" + key + "\"";
            return suggestions.isEmpty()
                    ? CommandFailure.of(ErrorCode.NOT_FOUND, message, list)
                    : CommandFailure.of(
                            ErrorCode.NOT_FOUND, message, "did you mean: " + String.join(", ", suggestions), list);
        }
    }
}
