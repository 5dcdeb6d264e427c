package io.raftlog.broker.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.NodeBudgets;
import io.raftlog.budget.SlotPool;
import java.util.function.ToDoubleFunction;

/** The metrics of a node's budgets. No metric has an address label, because callers choose their addresses. */
public final class BudgetMetrics {
    private static final String EVICTIONS = "Connections that were closed to make room for others";
    private static final String REFUSALS = "Requests and connections that were refused for lack of room";

    private final MeterRegistry registry;
    private final String budget;

    private BudgetMetrics(MeterRegistry registry, String budget) {
        this.registry = registry;
        this.budget = budget;
    }

    public static void register(NodeBudgets budgets, NodeMetrics metrics) {
        budgets.memoryPools().forEach((name, pool) -> new BudgetMetrics(metrics.registry(), name).register(pool));
        budgets.slotPools().forEach((name, pool) -> new BudgetMetrics(metrics.registry(), name).register(pool));
    }

    private void register(MemoryPool pool) {
        gauge("limit.bytes", "Capacity of a memory budget", pool, MemoryPool::capacity);
        gauge("used.bytes", "Bytes in use of a memory budget", pool, MemoryPool::usedBytes);
        gauge(
                "waiting",
                "Connections that wait for memory",
                pool,
                memory -> memory.usage().waiting());
        counter("evictions", EVICTIONS, pool, memory -> (double) memory.usage().evicted());
        counter("refusals", REFUSALS, pool, memory -> (double) memory.usage().refused());
    }

    private void register(SlotPool pool) {
        gauge("limit.slots", "Limit of connections or calls", pool, SlotPool::limit);
        gauge(
                "used.slots",
                "Open connections or calls",
                pool,
                slots -> slots.usage().open());
        counter("evictions", EVICTIONS, pool, slots -> (double) slots.usage().evicted());
        counter("refusals", REFUSALS, pool, slots -> (double) slots.usage().refused());
    }

    private <T> void gauge(String name, String help, T pool, ToDoubleFunction<T> value) {
        Gauge.builder("raftlog.budget." + name, pool, value)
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
