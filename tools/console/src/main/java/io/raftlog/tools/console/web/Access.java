package io.raftlog.tools.console.web;

import java.util.Locale;

/** What a console offers, whatever its users' permissions are. Each level includes the levels before it. */
public enum Access {
    /** Everything but records. */
    STATUS,
    /** Reading records. */
    RECORDS,
    /** Writing records, and changing the cluster. */
    CHANGE;

    public boolean includes(Access other) {
        return compareTo(other) >= 0;
    }

    /** The value of {@code console.access}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
