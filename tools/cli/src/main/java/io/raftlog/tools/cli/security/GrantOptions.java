package io.raftlog.tools.cli.security;

import io.raftlog.tools.admin.security.Grants;
import java.util.List;
import picocli.CommandLine.Option;

/** The options that say what an application does. */
final class GrantOptions {
    @Option(names = "--writes", paramLabel = "TOPIC", split = ",", description = "It produces to these topics.")
    List<String> writes = List.of();

    @Option(names = "--reads", paramLabel = "TOPIC", split = ",", description = "It consumes these topics.")
    List<String> reads = List.of();

    @Option(names = "--creates", paramLabel = "TOPIC", split = ",", description = "It creates these topics.")
    List<String> creates = List.of();

    @Option(names = "--group", paramLabel = "GROUP", description = "It is a member of this group. May be repeated.")
    List<String> groups = List.of();

    @Option(
            names = "--transactional-id",
            paramLabel = "ID",
            description = "It runs transactions with this id. May be repeated.")
    List<String> transactionalIds = List.of();

    @Option(
            names = "--streams",
            paramLabel = "APP",
            description = "It is the Kafka Streams application with this id. It gets the group APP, and all topics and"
                    + " transactional ids that begin with APP-.")
    List<String> streamsApplications = List.of();

    @Option(names = "--monitor", description = "It sees metrics, status, and the names of everything, but no records.")
    boolean monitor;

    @Option(
            names = "--export",
            description =
                    "It makes backups, or is the source of a mirror. It reads all records, offsets, rules and password"
                            + " hashes, and changes nothing.")
    boolean export;

    @Option(names = "--admin", description = "It may do everything, including changes to users and rules.")
    boolean admin;

    Grants toGrants() {
        return new Grants(
                writes, reads, creates, groups, transactionalIds, streamsApplications, monitor, export, admin);
    }
}
