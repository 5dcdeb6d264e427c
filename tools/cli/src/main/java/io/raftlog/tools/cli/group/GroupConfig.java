package io.raftlog.tools.cli.group;

import io.raftlog.client.admin.AccessCheck;
import io.raftlog.client.admin.Copies;
import io.raftlog.model.Acl.Operation;
import io.raftlog.tools.admin.output.ExitCode;
import io.raftlog.tools.cli.command.ChangingSubcommand;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "config",
        description = "Show or change the settings of a group or a queue. It need not exist yet.",
        footer = {
            "",
            "The settings are Kafka's group settings, and share.delivery.delay.ms, which is a queue's fixed delay."
        })
final class GroupConfig extends ChangingSubcommand {
    @Parameters(paramLabel = "GROUP", description = "The group id.")
    String group;

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "Set a value.")
    Map<String, String> set = new HashMap<>();

    @Option(names = "--unset", paramLabel = "KEY", description = "Return a setting to its default.")
    List<String> unset = List.of();

    @Override
    protected ExitCode run() throws Exception {
        Copies copies = admin().copies();
        if (!set.isEmpty() || !unset.isEmpty()) {
            await(copies.alterGroupConfigs(group, set, Set.copyOf(unset)));
        }
        Map<String, String> configs = new TreeMap<>(await(copies.groupConfigs()).getOrDefault(group, Map.of()));
        if (configs.isEmpty()) {
            // The list also lacks the settings that the user may not see.
            require(List.of(
                    AccessCheck.onGroup(Operation.DESCRIBE, group),
                    AccessCheck.onGroup(Operation.DESCRIBE_CONFIGS, group)));
        }
        output().print(
                        configs,
                        all -> all.isEmpty()
                                ? List.of("all settings have their defaults")
                                : all.entrySet().stream()
                                        .map(each -> each.getKey() + "=" + each.getValue())
                                        .toList());
        return ExitCode.OK;
    }
}
