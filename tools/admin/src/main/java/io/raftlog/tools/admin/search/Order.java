package io.raftlog.tools.admin.search;

/** The direction in which a search reads each partition. */
public enum Order {
    OLDEST_FIRST,
    NEWEST_FIRST
}
