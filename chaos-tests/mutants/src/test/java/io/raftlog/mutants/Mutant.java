package io.raftlog.mutants;

import java.util.List;

/**
 * A bug, and the tests that must detect it.
 *
 * <p>Immutable.
 *
 * @param id the mutant's number, such as {@code M6}. Variants of one bug have a suffix, as in {@code M5-seed}
 * @param bug a one-sentence description of the bug
 * @param detectors the tests, each of which must detect the bug
 */
record Mutant(String id, String bug, List<Change> changes, List<Detector> detectors) {
    Mutant {
        changes = List.copyOf(changes);
        detectors = List.copyOf(detectors);
        if (changes.isEmpty() || detectors.isEmpty()) {
            throw new IllegalArgumentException(id + " needs a change and a detector");
        }
    }

    Mutant(String id, String bug, List<Change> changes, Detector... detectors) {
        this(id, bug, changes, List.of(detectors));
    }

    @Override
    public String toString() {
        return id + " " + bug;
    }
}
