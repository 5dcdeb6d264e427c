package io.raftlog.metadata;

import io.raftlog.protocol.Names;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/** Finds known names that are similar to a mistyped one. */
public final class DidYouMean {
    private static final int MAX_SUGGESTIONS = 3;

    /**
     * Bounds the character comparisons of one search, because a search may run on the apply thread of the metadata
     * group.
     */
    private static final int MAX_STEPS = 250_000;

    private DidYouMean() {}

    /**
     * Returns at most three of the {@code known} names, nearest first. Their edit distance is at most a third of the
     * typed name's length.
     */
    public static List<String> closest(String typed, Collection<String> known) {
        // Skip texts that are too long to be a name, because the edit distance has quadratic cost.
        if (typed.length() > Names.MAX_LENGTH) {
            return List.of();
        }
        int maxDistance = Math.max(1, typed.length() / 3);
        record Candidate(String name, int distance) {}
        return known.stream()
                .filter(name -> Math.abs(name.length() - typed.length()) <= maxDistance)
                .limit(MAX_STEPS / (1 + typed.length() * typed.length()))
                .map(name -> new Candidate(name, distance(typed, name)))
                .filter(candidate -> candidate.distance() <= maxDistance)
                .sorted(Comparator.comparingInt(Candidate::distance).thenComparing(Candidate::name))
                .limit(MAX_SUGGESTIONS)
                .map(Candidate::name)
                .toList();
    }

    /** The case-insensitive Damerau-Levenshtein distance (optimal string alignment). */
    static int distance(String from, String to) {
        int[] beforePrevious = new int[to.length() + 1];
        int[] previous = new int[to.length() + 1];
        int[] current = new int[to.length() + 1];
        for (int j = 0; j <= to.length(); j++) {
            previous[j] = j;
        }
        for (int i = 1; i <= from.length(); i++) {
            current[0] = i;
            for (int j = 1; j <= to.length(); j++) {
                int replace = previous[j - 1] + (same(from, i - 1, to, j - 1) ? 0 : 1);
                current[j] = Math.min(replace, Math.min(previous[j], current[j - 1]) + 1);
                if (i > 1 && j > 1 && same(from, i - 1, to, j - 2) && same(from, i - 2, to, j - 1)) {
                    current[j] = Math.min(current[j], beforePrevious[j - 2] + 1);
                }
            }
            int[] free = beforePrevious;
            beforePrevious = previous;
            previous = current;
            current = free;
        }
        return previous[to.length()];
    }

    private static boolean same(String left, int i, String right, int j) {
        return Character.toLowerCase(left.charAt(i)) == Character.toLowerCase(right.charAt(j));
    }
}
