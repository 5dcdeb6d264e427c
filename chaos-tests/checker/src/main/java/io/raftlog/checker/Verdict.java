package io.raftlog.checker;

import java.util.List;

/**
 * The result of checking a history.
 *
 * <p>Immutable.
 *
 * @param cases the anomalies, root causes first
 * @param undecided a description of each check that could not be completed
 * @param unseen the number of acknowledged values that were never read. They are not an anomaly, but indicate poor
 *     coverage
 */
public record Verdict(List<Case> cases, List<String> undecided, long unseen) {
    /** The maximum number of examples per anomaly. */
    public static final int MAX_EXAMPLES = 8;

    /** An anomaly, the number of its occurrences, and the first {@link #MAX_EXAMPLES} of them. */
    public record Case(Anomaly anomaly, long count, List<Finding> examples) {
        public Case {
            examples = List.copyOf(examples);
        }
    }

    public enum Outcome {
        VALID,
        INVALID,
        UNKNOWN
    }

    public Verdict {
        cases = List.copyOf(cases);
        undecided = List.copyOf(undecided);
    }

    /**
     * Returns the overall result. Without anomalies it is {@code UNKNOWN} if a check was undecided, else {@code VALID}.
     */
    public Outcome outcome() {
        if (!cases.isEmpty()) {
            return Outcome.INVALID;
        }
        return undecided.isEmpty() ? Outcome.VALID : Outcome.UNKNOWN;
    }

    public List<Anomaly> anomalies() {
        return cases.stream().map(Case::anomaly).toList();
    }
}
