package io.raftlog.tools.mirror;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Which topics of a source a command is about. In a pattern, {@code *} stands for any characters, and {@code ?} for one. Neither occurs in a
 * topic's name.
 *
 * <p>Immutable.
 *
 * @param included names and patterns; empty for all topics
 * @param excluded names and patterns, which take precedence
 */
public record TopicSelection(Set<String> included, Set<String> excluded) {
    public static final TopicSelection ALL = of(Set.of());

    public TopicSelection {
        included = Collections.unmodifiableSortedSet(new TreeSet<>(included));
        excluded = Collections.unmodifiableSortedSet(new TreeSet<>(excluded));
    }

    public static TopicSelection of(Set<String> included) {
        return new TopicSelection(included, Set.of());
    }

    /** The topic in which mirrors keep their state is never included. */
    public boolean includes(String topic) {
        return !topic.equals(MirrorStore.TOPIC)
                && (included.isEmpty() || anyMatches(included, topic))
                && !anyMatches(excluded, topic);
    }

    /** Whether it names each of its topics, so that they need not be listed. */
    public boolean isByName() {
        return !included.isEmpty() && included.stream().noneMatch(TopicSelection::isPattern);
    }

    /** Returns the included names and patterns that match none of these topics, unless they are excluded too. */
    public List<String> unmatched(Set<String> topics) {
        return included.stream()
                .filter(each -> !anyMatches(excluded, each)
                        && !topics.contains(each)
                        && topics.stream().noneMatch(topic -> matches(each, topic)))
                .toList();
    }

    private static boolean anyMatches(Set<String> patterns, String topic) {
        return patterns.contains(topic) || patterns.stream().anyMatch(pattern -> matches(pattern, topic));
    }

    private static boolean isPattern(String text) {
        return text.contains("*") || text.contains("?");
    }

    private static boolean matches(String pattern, String topic) {
        return isPattern(pattern)
                && topic.matches(Pattern.quote(pattern).replace("*", "\\E.*\\Q").replace("?", "\\E.\\Q"));
    }
}
