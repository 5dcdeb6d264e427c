package io.raftlog.verify;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Credentials;
import io.raftlog.client.RaftlogClient;
import io.raftlog.model.Acl;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.PatternType;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.tools.cluster.LocalCluster;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * How the workloads log in to a local cluster. On a secured one they are a user with a password and ACLs, because a
 * superuser would skip both the password check and the ACLs.
 *
 * <p>Immutable.
 */
public final class WorkloadUser {
    private static final String NAME = "verify";

    private final LocalCluster cluster;
    private final String password = UUID.randomUUID().toString();

    private WorkloadUser(LocalCluster cluster) {
        this.cluster = cluster;
    }

    /** Creates the user if the cluster, which must be running, is secured. */
    public static WorkloadUser create(LocalCluster cluster) {
        var user = new WorkloadUser(cluster);
        if (cluster.keys().isPresent()) {
            List<Acl> acls = List.of(
                    allowAll(ResourceType.TOPIC),
                    allowAll(ResourceType.GROUP),
                    allowAll(ResourceType.TRANSACTIONAL_ID),
                    Acl.allow(NAME, Operation.DESCRIBE, ResourceType.CLUSTER, Acl.CLUSTER_NAME, PatternType.LITERAL));
            try (RaftlogClient client = RaftlogClient.connect(cluster.clientConfig())) {
                client.admin().security().createUser(NAME, user.password, acls).join();
            }
        }
        return user;
    }

    private static Acl allowAll(ResourceType type) {
        return Acl.allow(NAME, Operation.ALL, type, Acl.WILDCARD, PatternType.LITERAL);
    }

    public ClientConfig clientConfig() {
        ClientConfig admin = cluster.clientConfig();
        return cluster.keys().isPresent() ? admin.withCredentials(Credentials.password(NAME, password)) : admin;
    }

    /** The security settings of Kafka's clients. */
    public Map<String, String> kafkaConfig() {
        return cluster.keys().map(keys -> keys.kafkaConfig(NAME, password)).orElse(Map.of());
    }
}
