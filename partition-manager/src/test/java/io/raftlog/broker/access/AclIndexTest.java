package io.raftlog.broker.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.AclIndex.Subject;
import io.raftlog.model.Acl;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.Acl.PatternType;
import io.raftlog.model.Acl.PermissionType;
import io.raftlog.model.Acl.ResourceType;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.junit.jupiter.api.Test;

/** Tests the index against Kafka's own authorizer. */
class AclIndexTest {
    private static final List<String> NAMES = List.of("*", "a", "aa", "ab", "aba", "abb", "ac", "b", "ba");
    private static final List<Operation> ASKED =
            List.of(Operation.READ, Operation.WRITE, Operation.DESCRIBE, Operation.DESCRIBE_CONFIGS);
    private static final Subject ALICE = Subject.of("User:alice", "127.0.0.1");
    private static final org.apache.kafka.common.resource.ResourceType TOPIC =
            org.apache.kafka.common.resource.ResourceType.TOPIC;

    @Test
    void randomAclsDecideAsInKafka() throws Exception {
        var random = new Random(33);
        var context = new RequestContext(
                new RequestHeader(ApiKeys.METADATA, (short) 1, "client", 1),
                "connection",
                InetAddress.getByName("127.0.0.1"),
                new KafkaPrincipal("User", "alice"),
                new ListenerName("default"),
                SecurityProtocol.SSL,
                ClientInformation.EMPTY,
                false);
        try (var metrics = new Metrics();
                var kafka = new StandardAuthorizer()) {
            kafka.configure(Map.of());
            kafka.withPluginMetrics(new PluginMetricsImpl(metrics, Map.of()));
            kafka.completeInitialLoad();
            for (int round = 0; round < 300; round++) {
                List<Acl> acls = Stream.generate(() -> acl(random))
                        .limit(random.nextInt(25))
                        .distinct()
                        .toList();
                kafka.loadSnapshot(forKafka(acls));
                var index = new AclIndex(acls);
                for (Operation operation : ASKED) {
                    AclOperation asked = AclOperation.valueOf(operation.name());
                    boolean all = true;
                    for (String name : NAMES) {
                        var pattern =
                                new ResourcePattern(TOPIC, name, org.apache.kafka.common.resource.PatternType.LITERAL);
                        var action = new org.apache.kafka.server.authorizer.Action(asked, pattern, 1, false, false);
                        boolean allowed =
                                kafka.authorize(context, List.of(action)).get(0) == AuthorizationResult.ALLOWED;
                        all &= allowed;
                        assertThat(allows(index.find(ALICE, operation, ResourceType.TOPIC, name)))
                                .as("%s %s with %s", operation, name, acls)
                                .isEqualTo(allowed);
                    }
                    assertThat(all || !allows(index.findForAll(ALICE, operation, ResourceType.TOPIC)))
                            .as("%s on all topics with %s", operation, acls)
                            .isTrue();
                }
                assertThat(allows(index.findForAny(ALICE, Operation.WRITE, ResourceType.TOPIC)))
                        .as("write on any topic with %s", acls)
                        .isEqualTo(kafka.authorizeByResourceType(context, AclOperation.WRITE, TOPIC)
                                == AuthorizationResult.ALLOWED);
            }
        }
    }

    @Test
    void aHostMatchesInEverySpellingOfItsAddress() {
        var denied = new Acl(
                "User:alice", "::1", Operation.ALL, PermissionType.DENY, ResourceType.TOPIC, "*", PatternType.LITERAL);
        var index = new AclIndex(List.of(denied));

        assertThat(index.find(Subject.of("User:alice", "0:0:0:0:0:0:0:1"), Operation.READ, ResourceType.TOPIC, "a"))
                .contains(denied);
        assertThat(index.find(Subject.of("User:alice", "::2"), Operation.READ, ResourceType.TOPIC, "a"))
                .isEmpty();
    }

    private static boolean allows(Optional<Acl> rule) {
        return rule.filter(acl -> !acl.denies()).isPresent();
    }

    private static Acl acl(Random random) {
        return new Acl(
                pick(random, List.of("User:alice", "User:alice", "User:*", "User:bob")),
                pick(random, List.of("*", "*", "*", "127.0.0.1", "10.0.0.1", "localhost")),
                pick(random, List.of(Operation.values()).subList(0, 10)),
                random.nextInt(3) == 0 ? PermissionType.DENY : PermissionType.ALLOW,
                random.nextInt(8) == 0 ? ResourceType.GROUP : ResourceType.TOPIC,
                pick(random, NAMES),
                pick(random, List.of(PatternType.values())));
    }

    private static <T> T pick(Random random, List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private static Map<Uuid, StandardAcl> forKafka(List<Acl> acls) {
        Map<Uuid, StandardAcl> converted = new HashMap<>();
        for (Acl acl : acls) {
            converted.put(
                    new Uuid(1, converted.size()),
                    new StandardAcl(
                            org.apache.kafka.common.resource.ResourceType.valueOf(
                                    acl.resourceType().name()),
                            acl.resourceName(),
                            org.apache.kafka.common.resource.PatternType.valueOf(
                                    acl.patternType().name()),
                            acl.principal(),
                            acl.host(),
                            AclOperation.valueOf(acl.operation().name()),
                            AclPermissionType.valueOf(acl.permissionType().name())));
        }
        return converted;
    }
}
