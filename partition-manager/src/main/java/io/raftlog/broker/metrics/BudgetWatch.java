package io.raftlog.broker.metrics;

import io.micrometer.core.instrument.Tags;
import io.raftlog.broker.runtime.BudgetPressure;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.budget.HeapShare;
import io.raftlog.budget.SlotPool;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.access.AccessRules;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Severity;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Warns before a budget slows or refuses clients. The notice and the metric come from the same samples, so they agree.
 * The notice is only a warning, because an unhealthy cluster would stop the rolling restart that raises the limit.
 *
 * <p>Thread-safe; one thread calls {@link #sample}.
 */
public final class BudgetWatch {
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(5);

    private final int nodeId;
    private final List<Supplier<BudgetPressure>> budgets = new CopyOnWriteArrayList<>();
    private volatile List<BudgetPressure> samples = List.of();

    public BudgetWatch(int nodeId) {
        this.nodeId = nodeId;
    }

    /** @param budget must be thread-safe, and must not block */
    public void add(Supplier<BudgetPressure> budget) {
        budgets.add(budget);
    }

    /** Watches connections or calls. */
    public void add(HeapShare share, SlotPool slots) {
        add(() -> new BudgetPressure(
                share.label(),
                (double) slots.usage().open() / slots.limit(),
                slots.largestOwner(),
                "close unused clients; or raise the heap, the limit of open files, and max.connections if it is set"));
    }

    /** Watches the limits that the metadata group enforces: this node's replicas, and the users, ACLs and quotas. */
    public void addMetadata(Supplier<MetadataImage> image) {
        add(() -> BudgetPressure.of(
                "replicas",
                image.get().node(nodeId).map(RegisteredNode::capacity).orElse(Integer.MAX_VALUE),
                image.get().replicasOn(nodeId),
                "delete unused topics, add nodes, or raise the heap, the limit of open files, and max.replicas"));
        add(() -> counted("users", image.get().access().users().size(), AccessRules.MAX_USERS, "user"));
        add(() -> counted("acls", image.get().access().acls().size(), AccessRules.MAX_ACLS, "acl"));
        add(() -> counted("quotas", image.get().access().quotas().size(), AccessRules.MAX_QUOTAS, "quota"));
    }

    private static BudgetPressure counted(String budget, int count, int limit, String command) {
        return BudgetPressure.of(budget, limit, count, "remove unused ones; see them: raftlog " + command + " list");
    }

    /** Returns the delay until the next call. */
    public Duration sample() {
        samples = budgets.stream().map(Supplier::get).toList();
        return SAMPLE_INTERVAL;
    }

    public List<StatusNotice> notices() {
        return samples.stream().filter(BudgetPressure::isHigh).map(this::notice).toList();
    }

    private StatusNotice notice(BudgetPressure pressure) {
        return new StatusNotice(
                ErrorCode.BUDGET_SCARCE,
                pressure.budget(),
                "node " + nodeId + " is at " + Math.round(100 * pressure.ratio()) + "% of the budget "
                        + pressure.budget() + ", and slows or refuses clients at 100%"
                        + (pressure.holder().isEmpty() ? "" : "; " + Names.escaped(pressure.holder()) + " holds most"),
                pressure.hint(),
                Severity.WARNING);
    }

    /** The holder is a label only while the pressure is high, because each new holder starts a time series. */
    void export(Gauges gauges) {
        gauges.set(
                "raftlog.budget.pressure",
                "How close a budget is to slowing or refusing clients, which begins at 1",
                samples.stream()
                        .collect(Collectors.toMap(
                                each -> Tags.of("budget", each.budget(), "holder", each.isHigh() ? each.holder() : ""),
                                BudgetPressure::ratio,
                                Math::max)));
    }
}
