package io.raftlog.tools.console.web;

import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.Units;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Formats values for tables. */
public final class Cells {
    /** Stands for a value that does not exist or is not known. */
    public static final String NONE = "–";

    private Cells() {}

    public static String count(OptionalLong count) {
        return count.isPresent() ? Units.count(count.getAsLong()) : NONE;
    }

    public static String bytes(OptionalLong bytes) {
        return bytes.isPresent() ? Units.bytes(bytes.getAsLong()) : NONE;
    }

    /** An offset has no separators, so that it can be pasted into a command. */
    public static String offset(OptionalLong offset) {
        return offset.isPresent() ? Long.toString(offset.getAsLong()) : NONE;
    }

    public static String duration(Optional<Duration> duration) {
        return duration.map(known -> known.isZero() ? "0 s" : Units.duration(known))
                .orElse(NONE);
    }

    public static String time(Instant time) {
        return time.truncatedTo(ChronoUnit.SECONDS).toString().replace("T", " ").replace("Z", " UTC");
    }

    /** Formats an id that a client has chosen. It may be empty, very long, or full of control characters. */
    public static String id(String id) {
        return id.isBlank() ? '"' + Names.printable(id) + '"' : Names.printable(id);
    }

    /** Formats a constant like {@code member joined}. */
    public static String label(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    /** Lists partitions by topic, like {@code orders 0, 2}. */
    public static Map<String, String> byTopic(List<TopicPartition> partitions) {
        return partitions.stream()
                .collect(Collectors.groupingBy(
                        TopicPartition::topic,
                        TreeMap::new,
                        Collectors.mapping(each -> Integer.toString(each.partition()), Collectors.joining(", "))));
    }
}
