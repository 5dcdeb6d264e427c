package io.raftlog.verify;

import io.raftlog.checker.Checker;
import io.raftlog.checker.Finding;
import io.raftlog.checker.Settings;
import io.raftlog.checker.Verdict;
import io.raftlog.history.HistoryReader;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.output.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The checker's verdict on a history.
 *
 * <p>Immutable.
 *
 * @param verdict {@code valid}, {@code invalid} or {@code unknown}
 * @param anomalies the number of each anomaly, root causes first
 * @param examples descriptions of the first few cases of each anomaly, and of the checks that were undecided
 */
record CheckerResult(String verdict, Map<String, Long> anomalies, List<String> examples) {
    /**
     * The longest allowed gap between acknowledgements while a majority is healthy. It allows for two elections that
     * each wait for Raft's election timeout, plus a margin. Failover elections are normally much faster.
     */
    private static final Duration MAX_GAP = Duration.ofSeconds(15);

    private static final int MAX_EXAMPLES = 3;

    /** The errors that count as anomalies: a client must never get them, whichever fault is injected. */
    private static final Set<ErrorCode> FORBIDDEN_ERRORS = Set.of(
            ErrorCode.INTERNAL,
            ErrorCode.INVALID_REQUEST,
            ErrorCode.OFFSET_OUT_OF_RANGE,
            ErrorCode.CORRUPT_BATCH,
            ErrorCode.UNSUPPORTED_BATCH,
            ErrorCode.INVALID_RECORD,
            ErrorCode.OUT_OF_ORDER_SEQUENCE,
            ErrorCode.UNKNOWN_PRODUCER,
            ErrorCode.STALE_PRODUCER_EPOCH,
            ErrorCode.STORAGE_FAILED,
            ErrorCode.DECODING_FAILED,
            ErrorCode.OFFSET_BEYOND_END,
            ErrorCode.OFFSET_WOULD_GO_BACK);

    /** @param config the checker's settings in its JSON format */
    static CheckerResult of(Path history, String config) throws IOException {
        Verdict verdict = Checker.check(HistoryReader.read(history), Settings.parse(config));
        Map<String, Long> anomalies = new LinkedHashMap<>();
        List<String> examples = new ArrayList<>();
        for (Verdict.Case found : verdict.cases()) {
            anomalies.put(found.anomaly().label(), found.count());
            found.examples().stream()
                    .limit(MAX_EXAMPLES)
                    .map(CheckerResult::text)
                    .forEach(examples::add);
        }
        examples.addAll(verdict.undecided());
        return new CheckerResult(verdict.outcome().name().toLowerCase(Locale.ROOT), anomalies, examples);
    }

    /**
     * Returns the checker's settings for a run, as a JSON object.
     *
     * @param group the consumer group whose deliveries are checked
     */
    static String config(String group) {
        Map<String, Object> config = new LinkedHashMap<>();
        config.put("time_unit", "ns");
        config.put("max_gap", MAX_GAP.toNanos());
        config.put("group_check", group);
        config.put("known_errors", names(code -> !FORBIDDEN_ERRORS.contains(code)));
        // INVALID_TRANSACTION_STATE counts as unavailability, because a transaction that times out fails with it.
        config.put(
                "unavailable_errors", names(code -> code.retriable() || code == ErrorCode.INVALID_TRANSACTION_STATE));
        return Json.indented(config);
    }

    private static List<String> names(Predicate<ErrorCode> which) {
        return Arrays.stream(ErrorCode.values())
                .filter(which)
                .map(ErrorCode::name)
                .sorted()
                .toList();
    }

    private static String text(Finding finding) {
        String events = finding.events().stream().map(event -> event.title()).collect(Collectors.joining(", "));
        return finding.anomaly().label() + " " + finding.place() + ": " + finding.what() + " (" + events + ")";
    }
}
