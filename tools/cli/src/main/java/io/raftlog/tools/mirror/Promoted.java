package io.raftlog.tools.mirror;

import io.raftlog.metadata.TopicConfigs;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/**
 * The value of {@code mirror.promoted}: what a topic had in common with its source when it was promoted. The way back begins its search for
 * the diverged records there.
 *
 * <p>Immutable.
 *
 * @param source the {@code mirror.source} that the topic had
 * @param timeMs when it was promoted, in milliseconds since 1970
 * @param offsets by partition: the two have the same records below it. It may be {@link #UNKNOWN}, or missing
 */
record Promoted(String source, long timeMs, List<Long> offsets) {
    static final long UNKNOWN = -1;

    /** Below the limit on a setting's value. */
    private static final int MAX_LENGTH = 30_000;

    static String valueOf(Map<String, String> configs) {
        return configs.getOrDefault(TopicConfigs.MIRROR_PROMOTED, "");
    }

    static Optional<Promoted> of(Map<String, String> configs) {
        List<String> fields = List.of(valueOf(configs).split("[ ,]", -1));
        try {
            return fields.size() < 2
                    ? Optional.empty()
                    : Optional.of(new Promoted(
                            fields.get(0),
                            Long.parseLong(fields.get(1)),
                            fields.stream().skip(2).map(Long::valueOf).toList()));
        } catch (NumberFormatException setByHand) {
            return Optional.empty();
        }
    }

    OptionalLong offsetOf(int partition) {
        return partition < offsets.size() && offsets.get(partition) >= 0
                ? OptionalLong.of(offsets.get(partition))
                : OptionalLong.empty();
    }

    String value() {
        String list = offsets.stream().map(String::valueOf).collect(Collectors.joining(","));
        return source + " " + timeMs + (list.isEmpty() || list.length() > MAX_LENGTH ? "" : " " + list);
    }
}
