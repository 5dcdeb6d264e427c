package io.raftlog.kafka.oracle;

import java.util.List;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntityData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntryData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeDelegationTokenRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.ExpireDelegationTokenRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.RenewDelegationTokenRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Requests for features that raftlog lacks, and for security on a cluster without keys. None of them changes Kafka's
 * state. {@link AclComparisonTest} compares a secured cluster.
 */
final class AbsentFeatureScenarios {
    private AbsentFeatureScenarios() {}

    static void all(Session s) {
        accessRules(s);
        users(s);
        quotas(s);
        shareCoordinator(s);
        s.send(new StreamsGroupTopologyDescriptionUpdateRequestData()
                .setGroupId(s.name("g"))
                .setMemberId("member"));
    }

    private static void accessRules(Session s) {
        byte topic = ResourceType.TOPIC.code();
        byte literal = PatternType.LITERAL.code();
        byte read = AclOperation.READ.code();
        byte allow = AclPermissionType.ALLOW.code();
        s.send(new DescribeAclsRequestData()
                .setResourceTypeFilter(topic)
                .setPatternTypeFilter(literal)
                .setOperation(read)
                .setPermissionType(allow));
        s.send(new CreateAclsRequestData()
                .setCreations(s.listOf(
                        1,
                        2,
                        () -> new AclCreation()
                                .setResourceType(topic)
                                .setResourceName("a")
                                .setResourcePatternType(literal)
                                .setPrincipal("User:a")
                                .setHost("*")
                                .setOperation(read)
                                .setPermissionType(allow))));
        s.send(new DeleteAclsRequestData()
                .setFilters(s.listOf(
                        1,
                        2,
                        () -> new DeleteAclsFilter()
                                .setResourceTypeFilter(topic)
                                .setPatternTypeFilter(literal)
                                .setOperation(read)
                                .setPermissionType(allow))));
    }

    private static void users(Session s) {
        s.send(new SaslHandshakeRequestData().setMechanism(s.anyOf("PLAIN", "")));
        s.send(new SaslAuthenticateRequestData());
        s.send(new CreateDelegationTokenRequestData());
        s.send(new RenewDelegationTokenRequestData());
        s.send(new ExpireDelegationTokenRequestData());
        s.send(new DescribeDelegationTokenRequestData().setOwners(null));
        s.send(new DescribeUserScramCredentialsRequestData()
                .setUsers(s.oneIn(4) ? null : s.listOf(0, 3, () -> new UserName().setName(s.anyOf("a", "b")))));
        s.send(new AlterUserScramCredentialsRequestData()
                .setDeletions(s.listOf(
                        0, 1, () -> new ScramCredentialDeletion().setName("a").setMechanism((byte) 1))));
    }

    private static void quotas(Session s) {
        s.send(new DescribeClientQuotasRequestData()
                .setStrict(s.oneIn(2))
                .setComponents(s.listOf(
                        0,
                        1,
                        () -> new ComponentData()
                                .setEntityType(s.anyOf("user", "client-id", "ip"))
                                .setMatchType((byte) 2)
                                .setMatch(null))));
        s.send(new AlterClientQuotasRequestData()
                .setValidateOnly(true)
                .setEntries(s.listOf(
                        0,
                        1,
                        () -> new EntryData()
                                .setEntity(List.of(
                                        new EntityData().setEntityType("user").setEntityName("a")))
                                .setOps(List.of(new OpData()
                                        .setKey("producer_byte_rate")
                                        .setValue(1_000))))));
    }

    private static void shareCoordinator(Session s) {
        String group = s.name("g");
        s.send(new InitializeShareGroupStateRequestData().setGroupId(group));
        s.send(new ReadShareGroupStateRequestData().setGroupId(group));
        s.send(new WriteShareGroupStateRequestData().setGroupId(group));
        s.send(new DeleteShareGroupStateRequestData().setGroupId(group));
        s.send(new ReadShareGroupStateSummaryRequestData().setGroupId(group));
    }
}
