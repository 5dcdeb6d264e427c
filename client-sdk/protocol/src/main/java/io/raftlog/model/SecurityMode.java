package io.raftlog.model;

import java.util.Locale;

/** How strictly a cluster treats its callers. A running cluster is secured by passing through the modes in order. */
public enum SecurityMode {
    /** Every caller may do everything. Nodes with keys accept TLS as well as plain connections. */
    OPEN,
    /**
     * Nodes require TLS of each other, and changes of users, ACLs, quotas and the mode need their permission. Other
     * requests are served, but those that {@link #ENFORCE} would deny are recorded.
     */
    OBSERVE,
    /** Clients need TLS, a login and permissions. */
    ENFORCE;

    /** The name in commands, settings and messages, such as {@code observe}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
