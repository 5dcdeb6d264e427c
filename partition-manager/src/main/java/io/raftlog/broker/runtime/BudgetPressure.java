package io.raftlog.broker.runtime;

import io.raftlog.budget.UserShare;
import java.util.Map;

/**
 * How close a budget is to slowing or refusing a client.
 *
 * <p>Immutable.
 *
 * @param budget its name in notices and metrics
 * @param ratio 0 if the budget is unused, and 1 when the first client is slowed. State that gives way must not keep it
 *     high, or an old cluster would warn for good
 * @param holder the principal or the address that holds most; empty if unknown
 * @param hint what the operator can do
 */
public record BudgetPressure(String budget, double ratio, String holder, String hint) {
    private static final double HIGH_RATIO = 0.8;

    /** The pressure on a budget that has no owners. */
    public static BudgetPressure of(String budget, long limit, long used, String hint) {
        return of(budget, limit, used, Map.of(), hint);
    }

    /**
     * The pressure on a budget of which each owner has a {@link UserShare}. The largest owner reaches its share before
     * the budget is full.
     *
     * @param byOwner each owner's part of {@code used}
     */
    public static BudgetPressure of(String budget, long limit, long used, Map<String, Long> byOwner, String hint) {
        var largest = byOwner.entrySet().stream()
                .filter(owner -> !owner.getKey().equals(UserShare.NO_OWNER))
                .max(Map.Entry.comparingByValue())
                .orElse(Map.entry(UserShare.NO_OWNER, 0L));
        double ratio = (double) UserShare.minLimit(used, largest.getValue()) / Math.max(1, limit);
        boolean holdsMost = largest.getValue() >= byOwner.getOrDefault(UserShare.NO_OWNER, 0L);
        return new BudgetPressure(budget, ratio, holdsMost ? largest.getKey() : "", hint);
    }

    /** Whether the operator is warned. */
    public boolean isHigh() {
        return ratio > HIGH_RATIO;
    }
}
