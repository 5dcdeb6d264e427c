package io.raftlog.mutants;

import static io.raftlog.mutants.Change.in;
import static io.raftlog.mutants.Detectors.PURE;
import static io.raftlog.mutants.Detectors.REPLICATED;
import static io.raftlog.mutants.TestModule.PARTITION_MANAGER;
import static io.raftlog.mutants.TestModule.RAFT_LOG;

import java.util.List;

/** Mutants that bypass authentication or authorization. */
final class SecurityMutants {
    private static final String LOGIN = "io.raftlog.broker.login.";
    private static final String ACCESS = "io.raftlog.broker.access.";
    private static final String TRANSPORT = "io.raftlog.raft.transport.";
    private static final String NOT_REFUSED = "Expecting code to raise a throwable";

    static final List<Mutant> ALL = List.of(
            new Mutant(
                    "M31",
                    "a DENY ACL does not take precedence over an ALLOW ACL",
                    List.of(in(ACCESS + "AclIndex", "deciding")
                            .calls("io.raftlog.model.Acl", "denies")
                            .isLeftOut()),
                    new Detector(
                            PARTITION_MANAGER,
                            ACCESS + "AclIndexTest",
                            "randomAclsDecideAsInKafka",
                            PURE,
                            "expected: false.*but was: true")),
            new Mutant(
                    "M32",
                    "SCRAM does not compare the nonce, so a recorded exchange can be replayed (CVE-2024-56128)",
                    List.of(in(LOGIN + "ScramChallenge", "verify")
                            .calls("java.lang.String", "equals")
                            .becomes(LOGIN + "LoginBugs#alwaysEqual")),
                    new Detector(
                            PARTITION_MANAGER,
                            LOGIN + "ScramChallengeTest",
                            "onlyTheNonceOfTheStandardAndThatOfOldLibrdkafkaAreAccepted",
                            PURE,
                            NOT_REFUSED)),
            new Mutant(
                    "M33",
                    "a JWT without an audience claim is accepted",
                    List.of(in(LOGIN + "Tokens", "requireIntendedForCluster")
                            .calls("java.util.stream.Stream", "noneMatch")
                            .becomes(LOGIN + "LoginBugs#optionalAudience")),
                    new Detector(
                            PARTITION_MANAGER,
                            LOGIN + "TokensTest",
                            "aTokenWithAWrongClaimIsRejectedForThatReason",
                            PURE,
                            NOT_REFUSED)),
            new Mutant(
                    "M34",
                    "the Raft port accepts the certificate of another cluster's node",
                    List.of(in(TRANSPORT + "PeerTls", "nodeOf")
                            .calls("java.lang.String", "equals")
                            .becomes(LOGIN + "LoginBugs#alwaysEqual")),
                    raftPort("onlyTheCertificateOfTheNodeThatIsClaimedOpensThePort", NOT_REFUSED)),
            new Mutant(
                    "M35",
                    "a connection to the Raft port stays open after its CA is no longer trusted",
                    List.of(in(TRANSPORT + "PeerTls", "trackEncrypted").whole().isLeftOut()),
                    raftPort(
                            "newConnectionsWorkInEachStageOfARotationAndOldOnesUntilTheirCaIsRemoved",
                            "the end of the stream")));

    private SecurityMutants() {}

    private static Detector raftPort(String test, String expectedFailure) {
        return new Detector(RAFT_LOG, TRANSPORT + "PeerTlsTest", test, REPLICATED, expectedFailure);
    }
}
