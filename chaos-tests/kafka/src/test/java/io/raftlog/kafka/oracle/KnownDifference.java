package io.raftlog.kafka.oracle;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * An entry of {@code differences.yaml}, which lists all intentional differences between raftlog and Kafka. The comment
 * at the top of that file explains the fields.
 */
record KnownDifference(String subject, String kafka, String raftlog, String reason, List<Match> matches) {
    static final List<KnownDifference> ALL = load();

    /**
     * Matches the differences that an entry allows. The string fields are regular expressions, and null matches
     * anything.
     */
    record Match(String api, String request, String field, String kafka, String raftlog, boolean diverges) {
        Match {
            Objects.requireNonNull(api, "api");
            Objects.requireNonNull(field, "field");
        }

        boolean covers(Exchange exchange, Difference difference) {
            return matches(api, exchange.api().name)
                    && matches(field, difference.field())
                    && matches(kafka, difference.kafka())
                    && matches(raftlog, difference.raftlog())
                    && (request == null
                            || Pattern.compile(request)
                                    .matcher(exchange.printRequest())
                                    .find());
        }

        private static boolean matches(String pattern, String text) {
            return pattern == null
                    || Pattern.compile(pattern, Pattern.DOTALL).matcher(text).matches();
        }
    }

    KnownDifference {
        Objects.requireNonNull(subject, "subject");
        Objects.requireNonNull(kafka, "kafka");
        Objects.requireNonNull(raftlog, "raftlog");
        Objects.requireNonNull(reason, "reason");
        matches = matches == null ? List.of() : matches;
    }

    private static List<KnownDifference> load() {
        try (InputStream list = KnownDifference.class.getResourceAsStream("differences.yaml")) {
            return List.of(YAMLMapper.builder()
                    .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                    .build()
                    .readValue(list, KnownDifference[].class));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
