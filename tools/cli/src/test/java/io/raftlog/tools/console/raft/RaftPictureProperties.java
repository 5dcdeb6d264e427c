package io.raftlog.tools.console.raft;

import static io.raftlog.tools.admin.cluster.ScriptedNode.node;
import static io.raftlog.tools.admin.cluster.ScriptedNode.topic;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import gg.jte.ContentType;
import gg.jte.TemplateEngine;
import gg.jte.output.StringOutput;
import io.raftlog.client.admin.Election.Cause;
import io.raftlog.client.admin.Topic;
import io.raftlog.protocol.StatusLimits;
import io.raftlog.tools.admin.cluster.RaftGroup;
import io.raftlog.tools.admin.cluster.ScriptedNode;
import io.raftlog.tools.console.watch.ClusterSnapshot;
import io.raftlog.tools.console.watch.Rates;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class RaftPictureProperties {
    private static final Instant NOW = Instant.parse("2026-01-01T12:00:00Z");
    private static final Topic ORDERS = topic("orders", 300, 1, 2, 3);

    @Example
    void theElectionsAfterTheDeathOfANodeAreOneWave() {
        Instant death = NOW.minusSeconds(60);
        RaftPicture picture = picture(
                List.of(),
                node(1).won(ORDERS, 0, 2, Cause.FAILOVER, 3, death)
                        .won(ORDERS, 1, 2, Cause.FAILOVER, 3, death.plus(ElectionWave.MAX_GAP))
                        .won(ORDERS, 5, 3, Cause.FAILOVER, 3, NOW),
                node(2).won(ORDERS, 2, 2, Cause.FAILOVER, 3, death)
                        .won(ORDERS, 3, 2, Cause.FAILOVER, 4, death.plusSeconds(1))
                        .won(ORDERS, 4, 2, Cause.TRANSFER, 3, death.plusSeconds(2)));

        assertThat(picture.waves())
                .extracting(
                        ElectionWave::groups,
                        ElectionWave::route,
                        wave -> wave.silence().map(Duration::toMillis))
                .containsExactly(
                        tuple("orders/5", "from node 3 to node 1", Optional.of(205L)),
                        tuple("3 groups", "from node 3 to nodes 1 and 2", Optional.of(202L)),
                        tuple("orders/4", "from node 3 to node 2", Optional.empty()),
                        tuple("orders/3", "from node 4 to node 2", Optional.of(203L)));
    }

    @Example
    void aWaveThatFillsTheHistoryOfANodeHasNoExactSize() {
        ScriptedNode winner = node(1);
        IntStream.range(0, StatusLimits.MAX_ELECTIONS)
                .forEach(index -> winner.won(ORDERS, index, 2, Cause.FAILOVER, 3, NOW));

        assertThat(picture(List.of(), winner).waves())
                .extracting(ElectionWave::groups)
                .containsExactly("at least 256 groups");
    }

    @Example
    void manyPartitionsHaveARowForEachTopicAndTheTroubledTopicIsFirst() {
        Topic clicks = topic("clicks", GroupRow.MAX_PARTITIONS - 2, 1);
        Topic orders = topic("orders", 3, 1);
        ScriptedNode only = node(1).metadata(1, 1).replica(orders, 0, 1, 1).replica(orders, 2, 1, 1);
        clicks.partitions().forEach(partition -> only.replica(clicks, partition.partition(), 1, 1));
        List<RaftGroup> groups = picture(List.of(clicks, orders), only).groups();

        assertThat(GroupRow.of(groups))
                .extracting(GroupRow::topic, GroupRow::state)
                .containsExactly(tuple("orders", "1 × no leader"), tuple("", "healthy"), tuple("clicks", "healthy"));
        assertThat(GroupRow.of(groups.subList(1, groups.size()))).hasSize(GroupRow.MAX_PARTITIONS + 1);
        assertThat(GroupRow.ofTopic(groups, "orders"))
                .extracting(row -> row.worst().name())
                .containsExactly("orders/1", "orders/0", "orders/2");
    }

    @Property(tries = 200)
    void noNodeOfTheDiagramCoversAnotherOrLeavesIt(@ForAll @IntRange(min = 1, max = 200) int count) {
        NodeDiagram diagram = NodeDiagram.of(picture(
                        List.of(),
                        IntStream.rangeClosed(1, count)
                                .mapToObj(ScriptedNode::node)
                                .toArray(ScriptedNode[]::new))
                .nodes());

        double radius = NodeDiagram.RADIUS * diagram.scale();
        assertThat(diagram.places()).hasSize(count).allSatisfy(place -> {
            assertThat((double) place.x()).isBetween(radius, NodeDiagram.WIDTH - radius);
            assertThat((double) place.y()).isBetween(radius, NodeDiagram.HEIGHT - radius);
            assertThat(diagram.places().stream()
                            .filter(other -> Math.hypot(other.x() - place.x(), other.y() - place.y()) < 2 * radius))
                    .containsExactly(place);
        });
    }

    /** A negative age comes from a node whose clock is ahead. */
    @Property
    void laterEventsAreFurtherRightAndAllAreOnTheAxis(
            @ForAll @IntRange(min = -60, max = 9_000) int ageSeconds, @ForAll @IntRange(max = 9_000) int earlierBy) {
        ElectionTimeline timeline = ElectionTimeline.of(picture(List.of(), node(1)));
        Instant event = NOW.minusSeconds(ageSeconds);

        assertThat(timeline.x(event)).isBetween(0.0, 100.0);
        assertThat(timeline.x(event.minusSeconds(earlierBy))).isBetween(0.0, timeline.x(event));
    }

    @Example
    void theDiagramSaysWhoSuspectsWhomAndClaimsNothingIfNoNodeResponds() {
        assertThat(diagram(node(1), node(2))).contains("No node suspects another");
        assertThat(diagram(node(1).silent(true), node(2).suspects(1), node(3).suspects(1)))
                .contains("Node 1 is suspected by nodes 2 and 3");
        assertThat(diagram(node(1).silent(true), node(2).silent(true))).contains("Suspicions are unknown");
    }

    private static String diagram(ScriptedNode... nodes) {
        var html = new StringOutput();
        TemplateEngine.createPrecompiled(ContentType.Html).render("raft/diagram.jte", picture(List.of(), nodes), html);
        return html.toString();
    }

    private static RaftPicture picture(List<Topic> topics, ScriptedNode... nodes) {
        return RaftPicture.of(new ClusterSnapshot(
                NOW,
                "c1",
                Stream.of(nodes)
                        .map(node ->
                                new ClusterSnapshot.Reading(node.member(), Optional.of(node.status()), Duration.ZERO))
                        .toList(),
                topics,
                true,
                Optional.empty(),
                Rates.NONE,
                false));
    }
}
