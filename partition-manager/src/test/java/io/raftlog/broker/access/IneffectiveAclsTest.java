package io.raftlog.broker.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Permission.Resource;
import io.raftlog.model.Acl;
import io.raftlog.protocol.Refusal;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class IneffectiveAclsTest {
    private final IneffectiveAcls withoutClientCa = new IneffectiveAcls(false, true, Optional::of);

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            user:ann             | *          | read topic a   | nobody logs in
            Role:hr              | *          | read topic a   | nobody logs in
            User:group:hr        | *          | read topic a   | nobody logs in
            User: ann            | *          | read topic a   | nobody logs in
            User:                | *          | read topic a   | nobody logs in
            Group:*              | *          | read topic a   | pattern
            User:spiffe://corp/* | *          | read topic a   | pattern
            User:CN=*,O=corp     | *          | read topic a   | pattern
            User:CN=a-*,O=corp   | *          | read topic a   | pattern
            User:*@corp.example  | *          | read topic a   | pattern
            User:spiffe://c/*/a  | *          | read topic a   | pattern
            User:ann             | *          | read group **  | pattern
            User:ann             | *          | read group a** | pattern
            User:CN=app          | *          | read topic a   | logs in as "app"
            User:cn=app, O=corp  | *          | read topic a   | logs in as "CN=app,O=corp"
            User:ann             | localhost  | read topic a   | IP address
            User:ann             | 10.0.0.0/8 | read topic a   | IP address
            User:ann             | 0.0.0.0    | read topic a   | IP address
            User:ann             | *          | read topic a,b | no topic
            User:ann             | *          | read topic **  | no topic
            User:ann             | *          | write cluster  | no operation write
            User:ann             | *          | write group g  | no operation write
            """)
    void aRuleThatMatchesNothingIsRefused(String principal, String host, String rule, String reason) {
        assertThat(check(principal, host, rule).orElseThrow().message()).contains(reason);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "User:*",
                "User:ANONYMOUS",
                "User:CN=stored",
                "User:CN=*.corp.example,O=Corp\\, Inc.",
                "User:YW5u=",
                "User:spiffe://corp/shop",
                "User:system:serviceaccount:shop:app",
                "Group:CN=hr, O=corp"
            })
    void thePrincipalOfAPossibleLoginIsAccepted(String principal) {
        assertThat(check(principal, "::1", "read topic *")).isEmpty();
    }

    @Test
    void withAClientCaADenialOfTheSubjectOfAStoredUsersCertificateIsRefused() {
        var withClientCa = new IneffectiveAcls(true, true, Optional::of);
        Acl allow = Acl.allow("CN=app", Acl.Operation.WRITE, Acl.ResourceType.TOPIC, "a", Acl.PatternType.LITERAL);
        Acl deny = denial("User:CN=app", "*", "write topic a");

        assertThat(withClientCa.check(deny, "app"::equals).map(Refusal::message))
                .hasValueSatisfying(message -> assertThat(message).endsWith("logs in as \"app\""));
        assertThat(withClientCa.check(deny, "other"::equals)).isEmpty();
        assertThat(withClientCa.check(allow, "app"::equals)).isEmpty();
    }

    @Test
    void aGroupIsRefusedIfNoLoginHasOne() {
        var withoutTokens = new IneffectiveAcls(false, false, Optional::of);

        assertThat(withoutTokens
                        .check(denial("Group:hr", "*", "read topic a"), name -> false)
                        .map(Refusal::hint))
                .hasValueSatisfying(hint -> assertThat(hint).contains("oidc.issuer"));
    }

    @Test
    void everyPermissionOfARequestCanBeGranted() {
        Map.of(
                        "cluster",
                        new Resource.Cluster(),
                        "topic a",
                        new Resource.Topic("a"),
                        "group a",
                        new Resource.Group("a"),
                        "transactional-id a",
                        new Resource.TransactionalId("a"))
                .forEach((words, resource) -> assertThat(resource.operations())
                        .allMatch(operation ->
                                check("User:ann", "*", operation + " " + words).isEmpty()));
    }

    private Optional<Refusal> check(String principal, String host, String rule) {
        return withoutClientCa.check(denial(principal, host, rule), "CN=stored"::equals);
    }

    private static Acl denial(String principal, String host, String rule) {
        Acl acl = Acls.of(rule);
        return new Acl(
                principal,
                host,
                acl.operation(),
                Acl.PermissionType.DENY,
                acl.resourceType(),
                acl.resourceName(),
                acl.patternType());
    }
}
