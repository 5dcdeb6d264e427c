package io.raftlog.tools.cli.security;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A quota in the output of commands. Rates are in bytes per second on each node, and null if they are not set.
 *
 * @param user a name, {@value #EACH} for each user without a quota of its own, or null if the user does not matter
 * @param clientId like {@code user}
 */
record QuotaView(
        @Nullable String user,
        @Nullable String clientId,
        @Nullable Long produce,
        @Nullable Long consume,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, Double> unenforced) {
    static final String EACH = "*";

    static QuotaView of(Quota quota) {
        return new QuotaView(
                name(quota.entity().user()),
                name(quota.entity().clientId()),
                quota.producerByteRate() == 0 ? null : quota.producerByteRate(),
                quota.consumerByteRate() == 0 ? null : quota.consumerByteRate(),
                quota.unenforced());
    }

    static List<QuotaView> of(List<Quota> quotas) {
        return quotas.stream().map(QuotaView::of).toList();
    }

    private static @Nullable String name(@Nullable String name) {
        return QuotaEntity.DEFAULT.equals(name) ? EACH : name;
    }

    /** The table of the quotas; no lines if there are none. */
    static List<String> table(List<QuotaView> quotas) {
        Table table = new Table("USER", "CLIENT ID", "PRODUCE", "CONSUME");
        quotas.forEach(each -> table.row(each.user(), each.clientId(), rate(each.produce()), rate(each.consume())));
        List<String> lines = new ArrayList<>(quotas.isEmpty() ? List.of() : table.lines());
        for (QuotaView each : quotas) {
            each.unenforced()
                    .forEach((key, rate) ->
                            lines.add("stored, but not enforced: " + key + "=" + rate + " for " + each.subject()));
        }
        return lines;
    }

    String subject() {
        String ofUser = user == null ? "" : user.equals(EACH) ? "each user" : "user " + user;
        String ofClient = clientId == null ? "" : clientId.equals(EACH) ? "each client id" : "client id " + clientId;
        return ofUser + (user == null || clientId == null ? "" : ", ") + ofClient;
    }

    static @Nullable String rate(@Nullable Long bytesPerSecond) {
        return bytesPerSecond == null ? null : Units.bytes(bytesPerSecond) + "/s";
    }
}
