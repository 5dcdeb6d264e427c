package io.raftlog.format;

/**
 * Thrown when a Raft log contains a command that only a later version of raftlog can read. This happens if a node is
 * downgraded after the cluster level was raised. No data is lost: the node resumes once it is upgraded again.
 */
public final class NewerCommandException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public NewerCommandException(String message) {
        super(message);
    }
}
