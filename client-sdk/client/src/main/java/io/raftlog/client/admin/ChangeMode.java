package io.raftlog.client.admin;

/** Whether a change is made or only checked. */
public enum ChangeMode {
    APPLY,
    /** Validates the change and returns its result, but changes nothing. */
    DRY_RUN
}
