package io.raftlog.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftlog.broker.group.hosted.GroupLagTest;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.v1.GroupLag;
import io.raftlog.protocol.v1.Rebalance;
import io.raftlog.protocol.v1.TopicLag;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GroupMetersTest {
    @Test
    void veryLongGroupIdsAreShortenedToDistinctLabels() {
        var registry = new SimpleMeterRegistry();
        String longest = "g".repeat(Names.MAX_LENGTH);

        new GroupMeters(new Gauges(registry), registry)
                .update(List.of(report(longest, 0), report(longest + "a", 0), report(longest + "b", 0)));

        assertThat(registry.getMeters().stream()
                        .map(meter -> meter.getId().getTag("group"))
                        .distinct())
                .hasSize(3)
                .contains(longest)
                .allSatisfy(label -> assertThat(label).hasSizeLessThanOrEqualTo(Names.MAX_LENGTH));
    }

    @Test
    void noGroupCanTakeTheLabelOfAnother() {
        var registry = new SimpleMeterRegistry();
        var meters = new GroupMeters(new Gauges(registry), registry);
        GroupReport shortened = report("g".repeat(300), 0);
        meters.update(List.of(shortened));
        String label = String.valueOf(
                registry.get("raftlog.group.active").gauge().getId().getTag("group"));

        meters.update(List.of(shortened, report(label, 0)));

        assertThat(registry.get("raftlog.group.active").gauges()).hasSize(2);
    }

    @Test
    void onlyTheGroupsThatRebalancedLastHaveCounters() {
        var registry = new SimpleMeterRegistry();

        new GroupMeters(new Gauges(registry), registry)
                .update(IntStream.rangeClosed(0, 1_000)
                        .mapToObj(i -> report("g" + i, i))
                        .toList());

        assertThat(registry.find("raftlog.group.rebalances").counters())
                .extracting(counter -> counter.getId().getTag("group"))
                .hasSize(1_000)
                .doesNotContain("g0");
    }

    @Test
    void aScrapeGetsThePreviousReportsWhileTheQueryIsSlowOrFails() {
        List<CompletableFuture<List<GroupReport>>> queries = List.of(
                CompletableFuture.completedFuture(List.of(report("first", 0))),
                new CompletableFuture<>(),
                CompletableFuture.failedFuture(new IllegalStateException()),
                CompletableFuture.failedFuture(new IllegalStateException()));
        var reports = new GroupReports<>(queries.iterator()::next);

        assertThat(reports.next(true).join()).containsExactly(report("first", 0));
        assertThat(reports.next(true).join()).containsExactly(report("first", 0));
        queries.get(1).complete(List.of(report("second", 0)));
        assertThat(reports.next(true).join()).containsExactly(report("second", 0));
        assertThat(reports.next(true).join()).containsExactly(report("second", 0));
        assertThat(reports.next(false).join()).isEmpty();
    }

    @Test
    void abandonedGroupsDoNotDisplaceLiveOnes() {
        var registry = new SimpleMeterRegistry();

        new GroupMeters(new Gauges(registry), registry).update(GroupLagTest.amongAbandonedGroups(GroupReport::all));

        assertThat(registry.get("raftlog.group.active").gauges())
                .hasSize(1_002)
                .filteredOn(gauge -> gauge.value() == 1)
                .extracting(gauge -> gauge.getId().getTag("group"))
                .containsExactlyInAnyOrder("g", "without-members");
        assertThat(registry.get("raftlog.group.lag.records")
                        .tag("group", "without-members")
                        .gauge()
                        .value())
                .isEqualTo(21);
    }

    private static GroupReport report(String groupId, long rebalancedAtMs) {
        return GroupReport.of(
                GroupLag.newBuilder()
                        .setGroupId(groupId)
                        .addTopics(TopicLag.newBuilder().setTopic("t"))
                        .build(),
                true,
                List.of(Rebalance.newBuilder().setAtMs(rebalancedAtMs).build()));
    }
}
