package io.raftlog.broker.metrics;

import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;

import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Denials;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.listener.http.HttpPage;
import io.raftlog.broker.listener.http.PageAccess;
import io.raftlog.protocol.Refusal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A scrape needs Describe on the cluster, and has only the series of the topics and groups that its caller may describe. The
 * gauge {@code raftlog_series_hidden} says whether others were removed. They are removed from the rendered text, so that all
 * callers share one rendering.
 *
 * <p>Thread-safe.
 *
 * @param mayBeRevoked whether a caller's login rests on users and rules that may be outdated. It then gets no name of a
 *     topic, a group or a user
 */
public record MetricsAccess(Authorizer authorizer, Predicate<Caller> mayBeRevoked) implements PageAccess {
    private static final String HIDDEN_SAMPLE = "raftlog_series_hidden{";

    /** A quote within a label's value is escaped, so no value can match. */
    private static final Pattern HOLDER = Pattern.compile("(?<=[{,]holder=\")(?:[^\"\\\\]|\\\\.)*+");

    @Override
    public Optional<Refusal> refusal(Caller caller) {
        Denials denials = authorizer.check(caller, "GetMetrics", List.of(DESCRIBE.cluster()));
        return denials.isEmpty() ? Optional.empty() : Optional.of(denials.first());
    }

    @Override
    public HttpPage visibleTo(Caller caller, HttpPage page) {
        boolean withoutNames = mayBeRevoked.test(caller);
        if (!withoutNames
                && authorizer.allows(caller, DESCRIBE.allTopics())
                && authorizer.allows(caller, DESCRIBE.allGroups())) {
            return page;
        }
        Map<Permission, Boolean> decided = new HashMap<>();
        Predicate<Permission> allowed =
                permission -> decided.computeIfAbsent(permission, asked -> authorizer.allows(caller, asked));
        // A group's name may contain a carriage return, which String.lines would take for the end of a line.
        Map<Boolean, List<String>> byVisibility = Stream.of(page.body().split("\n", 0))
                .collect(Collectors.partitioningBy(line -> isVisible(line, allowed)));
        boolean hides = !byVisibility.getOrDefault(false, List.of()).isEmpty();
        var visible = new StringBuilder();
        for (String line : byVisibility.getOrDefault(true, List.of())) {
            if (hides && line.startsWith(HIDDEN_SAMPLE)) {
                visible.append(line, 0, line.lastIndexOf(' ')).append(" 1\n");
            } else if (!withoutNames) {
                visible.append(line).append('\n');
            } else if (isVisible(line, permission -> false)) {
                visible.append(HOLDER.matcher(line).replaceFirst("")).append('\n');
            }
        }
        return new HttpPage(page.status(), page.contentType(), visible.toString());
    }

    /** Parses the labels of a sample in Prometheus' text format: {@code name{label="value",..} number}. */
    private static boolean isVisible(String sample, Predicate<Permission> allowed) {
        int at = sample.startsWith("#") ? 0 : sample.indexOf('{') + 1;
        for (int equals = sample.indexOf("=\"", at); at > 0 && equals > 0; equals = sample.indexOf("=\"", at)) {
            String label = sample.substring(at, equals);
            var value = new StringBuilder();
            for (at = equals + 2; sample.charAt(at) != '"'; at++) {
                boolean escaped = sample.charAt(at) == '\\';
                at += escaped ? 1 : 0;
                value.append(escaped && sample.charAt(at) == 'n' ? '\n' : sample.charAt(at));
            }
            at += 2;
            if ((label.equals("topic") && !allowed.test(DESCRIBE.topic(value.toString())))
                    || (label.equals("group") && !allowed.test(DESCRIBE.group(value.toString())))) {
                return false;
            }
        }
        return true;
    }
}
