package io.raftlog.broker.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.raftlog.budget.HeapShare;
import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.budget.SlotPool;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/**
 * The metrics of a node's budgets. None of them is labelled with a client address, because clients could then create any
 * number of series.
 */
public final class BudgetMetrics {
    private static final String EVICTIONS =
            "Connections that were closed to make room for others, and proposals that timed out in their queue";
    private static final String REFUSALS = "Requests and connections that were refused for lack of room";

    private static final String LIMIT = "Capacity of a memory budget";
    private static final String USED = "Bytes in use of a memory budget";

    /** The heap shares whose usage is not measured. Only their limits are reported. */
    private static final List<HeapShare> RESERVED = List.of(
            HeapShare.HEADROOM,
            HeapShare.LARGEST_REQUEST,
            HeapShare.LARGEST_FRAME,
            HeapShare.BULK_THREADS,
            HeapShare.BASE,
            HeapShare.CODEC_THREADS,
            HeapShare.COMPACTION);

    private final MeterRegistry registry;
    private final String budget;

    private BudgetMetrics(MeterRegistry registry, String budget) {
        this.registry = registry;
        this.budget = budget;
    }

    public static void register(NodeBudgets budgets, NodeMetrics metrics) {
        MeterRegistry registry = metrics.registry();
        budgets.memoryPools().forEach((share, pool) -> new BudgetMetrics(registry, share.label()).register(pool));
        budgets.slotPools().forEach((share, pool) -> register(share.label(), pool::usage, metrics));
        RESERVED.forEach(share ->
                new BudgetMetrics(registry, share.label()).gauge("limit.bytes", LIMIT, share, HeapShare::bytes));
    }

    /** Registers the limit and usage gauges of a heap share that no pool manages. */
    public static void register(HeapShare share, long limitBytes, LongSupplier usedBytes, NodeMetrics metrics) {
        var budget = new BudgetMetrics(metrics.registry(), share.label());
        budget.gauge("limit.bytes", LIMIT, limitBytes, Long::doubleValue);
        budget.gauge("used.bytes", USED, usedBytes, LongSupplier::getAsLong);
    }

    /** Registers a budget of slots. */
    public static void register(String name, Supplier<SlotPool.Usage> usage, NodeMetrics metrics) {
        var budget = new BudgetMetrics(metrics.registry(), name);
        budget.gauge(
                "limit.slots",
                "Limit of connections, calls or proposals",
                usage,
                slots -> slots.get().limit());
        budget.gauge(
                "used.slots",
                "Open connections or calls, or pending proposals",
                usage,
                slots -> slots.get().open());
        budget.counter(
                "evictions", EVICTIONS, usage, slots -> (double) slots.get().evicted());
        budget.counter(
                "refusals", REFUSALS, usage, slots -> (double) slots.get().refused());
    }

    private void register(MemoryPool pool) {
        gauge("limit.bytes", LIMIT, pool, MemoryPool::capacity);
        gauge("used.bytes", USED, pool, MemoryPool::usedBytes);
        gauge(
                "waiting",
                "Connections that wait for memory",
                pool,
                memory -> memory.usage().waiting());
        counter("evictions", EVICTIONS, pool, memory -> (double) memory.usage().evicted());
        counter("refusals", REFUSALS, pool, memory -> (double) memory.usage().refused());
    }

    private <T> void gauge(String name, String help, T pool, ToDoubleFunction<T> value) {
        Gauge.builder("raftlog.budget." + name, pool, value)
                .strongReference(true)
                .description(help)
                .tag("budget", budget)
                .register(registry);
    }

    private <T> void counter(String name, String help, T pool, ToDoubleFunction<T> value) {
        FunctionCounter.builder("raftlog.budget." + name, pool, value)
                .description(help)
                .tag("budget", budget)
                .register(registry);
    }
}
