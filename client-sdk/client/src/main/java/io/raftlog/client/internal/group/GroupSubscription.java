package io.raftlog.client.internal.group;

import java.util.Set;

/**
 * The topics that a member subscribes to: by name, and by a pattern for whole names.
 *
 * <p>Immutable.
 *
 * @param pattern a regular expression in RE2 syntax; empty for none
 */
public record GroupSubscription(Set<String> topics, String pattern) {
    public GroupSubscription {
        topics = Set.copyOf(topics);
        if (topics.isEmpty() && pattern.isEmpty()) {
            throw new IllegalArgumentException("the subscription has neither topics nor a pattern");
        }
    }
}
