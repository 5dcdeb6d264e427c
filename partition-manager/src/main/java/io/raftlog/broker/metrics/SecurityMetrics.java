package io.raftlog.broker.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.raftlog.broker.access.AuditLog;
import io.raftlog.broker.access.AuditLog.Result;
import io.raftlog.broker.access.NodeSecurity;
import io.raftlog.broker.login.Logins;
import io.raftlog.model.SecurityMode;
import io.raftlog.protocol.ErrorCode;
import java.util.List;
import java.util.Map;

/**
 * The metrics of logins, permissions and certificates. No metric is labelled with a user or a resource: callers choose
 * those names, and the audit log has them.
 */
public final class SecurityMetrics {
    private SecurityMetrics() {}

    /** Registers the sessions by their kind, which shows the clients that the mode {@code enforce} would cut off. */
    public static void register(Logins logins, NodeMetrics metrics) {
        for (boolean anonymous : List.of(false, true)) {
            for (boolean encrypted : List.of(false, true)) {
                Gauge.builder(
                                "raftlog.sessions",
                                () -> logins.sessions().stream()
                                        .filter(caller ->
                                                caller.isAnonymous() == anonymous && caller.encrypted() == encrypted)
                                        .count())
                        .description("Open sessions of clients")
                        .tags("anonymous", String.valueOf(anonymous), "encrypted", String.valueOf(encrypted))
                        .register(metrics.registry());
            }
        }
    }

    public static void register(NodeSecurity security, AuditLog audit, NodeMetrics metrics) {
        MeterRegistry registry = metrics.registry();
        Map.of(Result.LOGGED_IN, "ok", Result.LOGIN_FAILED, "failed")
                .forEach((result, label) -> FunctionCounter.builder(
                                "raftlog.logins", audit, log -> (double) log.total(result))
                        .description("Logins of clients")
                        .tag("result", label)
                        .register(registry));
        Map.of(Result.DENIED, "true", Result.WOULD_DENY, "false")
                .forEach((result, label) -> FunctionCounter.builder(
                                "raftlog.denials", audit, log -> (double) log.total(result))
                        .description(
                                "Permissions that callers lacked; not enforced: the mode observe has let them pass")
                        .tag("enforced", label)
                        .register(registry));
        FunctionCounter.builder("raftlog.audit.lost", audit, log -> (double) log.lost())
                .description("Events that are missing from the audit log")
                .register(registry);
        for (SecurityMode mode : SecurityMode.values()) {
            Gauge.builder("raftlog.security.mode", () -> security.mode() == mode ? 1 : 0)
                    .description("1 for the security mode in force on this node")
                    .tag("mode", mode.label())
                    .register(registry);
        }
        Gauge.builder(
                        "raftlog.certificates.expiring",
                        () -> security.notices().stream()
                                .filter(notice -> notice.code() == ErrorCode.CERTIFICATE_EXPIRING)
                                .count())
                .description("Files with a certificate that expires soon or has expired")
                .register(registry);
        if (!security.expiries().isEmpty()) {
            Gauge.builder(
                            "raftlog.certificate.expiry.timestamp.seconds",
                            () -> security.expiries().values().stream()
                                    .map(certificate ->
                                            certificate.getNotAfter().toInstant())
                                    .mapToDouble(expiry -> (double) expiry.getEpochSecond())
                                    .min()
                                    .orElse(Double.NaN))
                    .description("When the first certificate in this node's files expires, in seconds since the epoch")
                    .register(registry);
        }
    }
}
