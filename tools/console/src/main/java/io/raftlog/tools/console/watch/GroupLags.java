package io.raftlog.tools.console.watch;

import io.raftlog.client.admin.GroupLagListing;
import io.raftlog.tools.admin.output.ErrorReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The last result of {@code listGroupLags}.
 *
 * <p>Immutable.
 *
 * @param groups empty unless a call has succeeded recently
 * @param age the time since that call completed
 * @param failure why the last call has failed, if it has
 */
public record GroupLags(Optional<List<GroupLagListing>> groups, Duration age, Optional<ErrorReport> failure) {}
