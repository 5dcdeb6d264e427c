package io.raftlog.tools.cli.security;

import static io.raftlog.model.Acl.ResourceType.CLUSTER;
import static io.raftlog.model.Acl.ResourceType.GROUP;
import static io.raftlog.model.Acl.ResourceType.TOPIC;
import static io.raftlog.model.Acl.ResourceType.TRANSACTIONAL_ID;

import io.raftlog.model.Acl;
import io.raftlog.model.Acl.Operation;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Option;

/** The options that say what an application does, and the ACLs that follow from them. */
public final class Grants {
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

    @Option(names = "--admin", description = "It may do everything, including changes to users and rules.")
    boolean admin;

    public List<Acl> aclsOf(String user) {
        Set<Acl> acls = new TreeSet<>();
        writes.forEach(topic -> acls.add(AclWords.allow(user, Operation.WRITE, TOPIC, topic)));
        reads.forEach(topic -> acls.add(AclWords.allow(user, Operation.READ, TOPIC, topic)));
        creates.forEach(topic -> acls.add(AclWords.allow(user, Operation.CREATE, TOPIC, topic)));
        groups.forEach(group -> acls.add(AclWords.allow(user, Operation.READ, GROUP, group)));
        transactionalIds.forEach(id -> acls.add(AclWords.allow(user, Operation.WRITE, TRANSACTIONAL_ID, id)));
        for (String application : streamsApplications) {
            // Streams creates, configures, trims and deletes its internal topics.
            acls.add(AclWords.allow(user, Operation.ALL, TOPIC, application + "-*"));
            acls.add(AclWords.allow(user, Operation.READ, GROUP, application));
            acls.add(AclWords.allow(user, Operation.WRITE, TRANSACTIONAL_ID, application + "-*"));
        }
        if (monitor) {
            acls.addAll(onEverything(user, Operation.DESCRIBE));
        }
        if (admin) {
            acls.addAll(onEverything(user, Operation.ALL));
        }
        return List.copyOf(acls);
    }

    private static List<Acl> onEverything(String user, Operation operation) {
        return List.of(
                AclWords.allow(user, operation, CLUSTER, Acl.CLUSTER_NAME),
                AclWords.allow(user, operation, TOPIC, Acl.WILDCARD),
                AclWords.allow(user, operation, GROUP, Acl.WILDCARD),
                AclWords.allow(user, operation, TRANSACTIONAL_ID, Acl.WILDCARD));
    }
}
