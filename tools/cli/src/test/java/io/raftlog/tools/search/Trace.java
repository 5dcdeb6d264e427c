package io.raftlog.tools.search;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * What has happened in a run: the steps with their times and outcomes, and the findings between them.
 *
 * <p>Confined to one thread.
 */
final class Trace {
    private final History history;
    private final long startNanos = System.nanoTime();
    private final Set<Finding> findings = EnumSet.noneOf(Finding.class);
    private final List<Step> misses = new ArrayList<>();
    private final List<String> lines = new ArrayList<>();

    Trace(History history) {
        this.history = history;
    }

    void note(String text) {
        lines.add(String.format(Locale.ROOT, "%5.1f s  %s", (System.nanoTime() - startNanos) / 1e9, text));
    }

    void detail(String text) {
        note("    " + text);
    }

    void detailUnless(boolean expected, String text) {
        if (!expected) {
            detail(text);
        }
    }

    void detailOnce(String text) {
        detailUnless(lines.stream().anyMatch(line -> line.endsWith(text)), text);
    }

    void found(Finding finding, String text) {
        if (findings.add(finding)) {
            note("!!! " + finding + ": " + text);
        }
    }

    void missed(Step step, String reason) {
        misses.add(step);
        detail("the step has hit nothing: " + reason);
    }

    boolean has(Finding finding) {
        return findings.contains(finding);
    }

    Set<Finding> findings() {
        return findings;
    }

    /** The steps that have hit nothing. */
    List<Step> misses() {
        return misses;
    }

    @Override
    public String toString() {
        return "history " + history.seed() + " " + findings + " " + history.setup() + "\n" + String.join("\n", lines);
    }
}
