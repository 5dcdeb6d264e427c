package io.raftlog.tools.cli.records;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.tools.admin.format.RecordView;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.schema.Decoded;
import io.raftlog.tools.admin.schema.RecordDecoder;
import io.raftlog.tools.admin.search.RecordFilter;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Decodes and filters the records of {@code consume}. Confined to one thread. */
final class RecordSelector {
    private static final int MAX_WARNINGS = 20;

    private final RecordDecoder decoder;
    private final RecordFilter filter;
    private final Consumer<String> warn;
    private final Set<String> reported = new HashSet<>();

    RecordSelector(RecordDecoder decoder, RecordFilter filter, Consumer<String> warn) {
        this.decoder = decoder;
        this.filter = filter;
        this.warn = warn;
    }

    /**
     * Returns the record as it is to be printed; empty if it does not match.
     *
     * @throws CommandFailure if the registry is unavailable, so that a group commits no record that was not examined
     */
    Optional<RecordView> select(ConsumerRecord<?, ?> record) {
        Decoded decoded = decoder.decode(RecordView.of(record));
        if (decoded.outcome() == Decoded.Outcome.UNAVAILABLE) {
            throw CommandFailure.failed(
                    decoded.problem(),
                    "check the URL of --schema-registry, and the login in $" + RecordDecoder.USER_INFO_VARIABLE);
        }
        if (!decoded.problem().isEmpty() && reported.size() < MAX_WARNINGS && reported.add(decoded.problem())) {
            warn.accept(record.topicPartition() + "@" + record.offset() + " and records like it are not decoded: "
                    + decoded.problem());
        }
        return Optional.of(decoded.record()).filter(filter::matches);
    }
}
