package io.raftlog.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.raftlog.broker.AddressFindings.Cause;
import io.raftlog.broker.AddressFindings.Fault;
import io.raftlog.broker.AddressFindings.Report;
import io.raftlog.broker.NodePort.Kind;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PeerRoutes;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.raft.RaftMember;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the address problems that node 1 finds in a simulated cluster of the machines rl1, rl2 and rl3. */
class AddressFindingsTest {
    private static final Fault REFUSED = new Fault(Cause.UNREACHABLE, "Connection refused");
    private static final Fault TIMED_OUT = new Fault(Cause.UNREACHABLE, "Connect timed out");

    /** The result of probing each address that does not work. */
    private final Map<String, Fault> faults = new HashMap<>();

    /** What the running nodes send in their pings. */
    private final Map<Integer, Report> running = new HashMap<>();

    private final List<RaftMember> members = new ArrayList<>(List.of(member(1), member(2), member(3)));
    private boolean admitted = true;
    private AddressFindings findings = findings(PeerRoutes.DIRECT, client(1), kafka(1, "rl1:9092"));

    @Test
    void aNodeThatOthersCannotReachNamesTheSetting() {
        faults.put("rl1:9501", REFUSED);

        assertThat(settled()).singleElement().satisfies(notice -> {
            assertThat(notice.message())
                    .isEqualTo("other nodes connect to node 1 at rl1:9501 (Connection refused), but that address is"
                            + " unreachable: the node listens on 127.0.0.1:9501");
            assertThat(notice.hint()).contains("set raft.listen");
        });
    }

    @Test
    void aNodeThatWaitsForTheClusterNamesTheUnreachableNodes() {
        admitted = false;
        faults.put("rl2:9501", REFUSED);
        faults.put("rl3:9501", TIMED_OUT);

        assertThat(messages())
                .singleElement()
                .asString()
                .endsWith("no response from node 2 at rl2:9501 (Connection refused), node 3 at rl3:9501 (Connect timed"
                        + " out)");
    }

    @ParameterizedTest
    @CsvSource({"9501, Raft port, raft.listen", "9401, client port, advertised", "9092, Kafka port, kafka.advertised"})
    void aBlockedPortIsDistinguishedFromANodeThatIsDown(int port, String label, String setting) {
        run(2, client(2), kafka(2, "rl2:9092"));
        run(3, client(3), kafka(3, "rl3:9092"));
        assertThat(messages()).isEmpty();

        running.remove(2);
        faults.put("rl2:" + port, TIMED_OUT);
        faults.put("rl3:" + port, TIMED_OUT);

        assertThat(settled()).singleElement().satisfies(notice -> {
            assertThat(notice.message())
                    .startsWith("node 3 runs, but node 1 cannot connect to its " + label + " at rl3:" + port
                            + " (Connect timed out)")
                    .contains(setting);
            assertThat(notice.severity()).isEqualTo(Severity.PROBLEM);
        });
        assertThat(findings.hasFailingClientPort()).isEqualTo(port != 9501);

        faults.clear();
        round();
        assertThat(findings.notices(admitted)).isEmpty();
        assertThat(findings.hasFailingClientPort()).isFalse();
    }

    @Test
    void aBlockedNodeThatStopsIsNoLongerReported() {
        run(3, client(3));
        faults.put("rl3:9501", TIMED_OUT);
        assertThat(messages()).hasSize(1);

        running.clear();
        round();
        assertThat(findings.notices(admitted))
                .as("a missed ping proves nothing")
                .hasSize(1);
        assertThat(messages()).isEmpty();
    }

    @Test
    void aRemovedNodeIsForgotten() {
        run(3, client(3), new NodePort(3, Kind.HTTP, "", NodeAddress.parse("0.0.0.0:9480")));
        faults.put("rl3:9501", REFUSED);
        assertThat(messages()).hasSize(2);

        members.remove(2);

        assertThat(messages()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "rl1:9999, UNREACHABLE, PROBLEM",
        "outside:9092, UNREACHABLE, WARNING",
        "localhost:19092, UNREACHABLE, WARNING",
        "localhost:19092, WRONG_NODE, PROBLEM",
        "rl1:9092, NO_RESPONSE, WARNING"
    })
    void anOwnAddressIsAProblemOnlyIfItCannotWorkForClients(String address, Cause cause, Severity severity) {
        findings = findings(PeerRoutes.DIRECT, client(1), kafka(1, address));
        faults.put(address, new Fault(cause, "why"));

        assertThat(settled()).singleElement().satisfies(notice -> {
            assertThat(notice.message()).contains(address, "why", "kafka.advertised");
            assertThat(notice.severity()).isEqualTo(severity);
        });
        assertThat(findings.report().failing()).containsExactly(kafka(1, address));
    }

    @Test
    void anAddressIsNotReportedAgainIfItsNodeReportsIt() {
        NodePort outside = kafka(2, "outside:9092");
        faults.put("outside:9092", REFUSED);
        run(2, outside);
        assertThat(settled()).extracting(StatusNotice::severity).containsExactly(Severity.WARNING);

        running.put(2, new Report(1, List.of(outside), Set.of(outside)));

        assertThat(messages()).isEmpty();
    }

    @Test
    void loopbackAddressesAndNodesBehindATunnelAreNotProbed() {
        findings = findings(PeerRoutes.parse("rl3:9501=proxy:1"), client(1), kafka(1, "localhost:9092"));
        run(2, client(2), kafka(2, "localhost:9093"));
        run(3, client(3), kafka(3, "rl3:9092"));

        round();

        assertThat(findings.clientPorts()).containsExactly(client(1), kafka(1, "localhost:9092"), client(2));
    }

    @Test
    void aNodeReportsThePortsThatItLacks() {
        findings = findings(PeerRoutes.DIRECT, client(1));
        run(2, client(2), kafka(2, "rl2:9092"), new NodePort(2, Kind.HTTP, "", NodeAddress.parse("0.0.0.0:9480")));
        run(3, client(3), kafka(3, "rl3:9092"));

        assertThat(settled())
                .allMatch(notice -> notice.code() == ErrorCode.LISTENER_MISSING)
                .extracting(notice -> notice.hint().split(" ", -1)[1], StatusNotice::severity)
                .containsExactly(tuple("http.listen", Severity.WARNING), tuple("kafka.listen", Severity.PROBLEM));
    }

    @Test
    void aSlowPortIsReportedOnlyAfterManyProbes() {
        faults.put("rl1:9092", new Fault(Cause.NO_RESPONSE, "Read timed out"));

        for (int round = 0; round < 5; round++) {
            round();
            assertThat(findings.notices(admitted)).isEmpty();
        }
        round();

        assertThat(findings.notices(admitted)).hasSize(1);
    }

    /** A probe fails only if the node is down when it begins. Its result may arrive after the node has started again. */
    @Test
    void noOrderOfRestartsPingsAndProbesCausesANotice() {
        Random random = new Random(32);
        NodePort port = client(2);
        long incarnation = 1;
        boolean up = true;
        boolean upAtProbe = true;

        for (int step = 0; step < 20_000; step++) {
            int action = random.nextInt(3);
            if (action == 0) {
                up = !up;
                incarnation++;
            } else if (action == 1 && up) {
                findings.onPing(2, new Report(incarnation, List.of(port), Set.of()));
            } else {
                findings.onProbe(port, upAtProbe ? Optional.empty() : Optional.of(REFUSED));
                upAtProbe = up;
            }
            assertThat(findings.notices(true)).isEmpty();
        }
    }

    private void run(int node, NodePort... ports) {
        running.put(node, new Report(1, List.of(ports), Set.of()));
    }

    private void round() {
        findings.setMembers(members);
        running.forEach(findings::onPing);
        Stream.concat(findings.raftPorts().stream(), findings.clientPorts().stream())
                .forEach(port -> findings.onProbe(
                        port, Optional.ofNullable(faults.get(port.address().toString()))));
    }

    private List<StatusNotice> settled() {
        for (int round = 0; round < 10; round++) {
            round();
        }
        return findings.notices(admitted);
    }

    private List<String> messages() {
        return settled().stream().map(StatusNotice::message).toList();
    }

    private AddressFindings findings(PeerRoutes routes, NodePort... own) {
        var raft = new NodePort(1, Kind.RAFT, "", member(1).address());
        Map<NodePort, NodeAddress> listen = new HashMap<>(Map.of(raft, NodeAddress.parse("127.0.0.1:9501")));
        Stream.of(own).forEach(port -> listen.put(port, NodeAddress.parse("0.0.0.0:1")));
        var created = new AddressFindings(raft, 1, List.of(own), listen, routes);
        created.setMembers(members);
        return created;
    }

    private static NodePort client(int node) {
        return new NodePort(node, Kind.CLIENT, "", new NodeAddress("rl" + node, 9401));
    }

    private static NodePort kafka(int node, String address) {
        return new NodePort(node, Kind.KAFKA, "", NodeAddress.parse(address));
    }

    private static RaftMember member(int id) {
        return new RaftMember(id, new NodeAddress("rl" + id, 9501));
    }
}
