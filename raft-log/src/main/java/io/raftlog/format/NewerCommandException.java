package io.raftlog.format;

/**
 * A Raft log has a command that only later versions of raftlog understand: this node was started with an older version
 * after the cluster level was raised. Nothing is lost; the node continues once it runs the later version again.
 */
public final class NewerCommandException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public NewerCommandException(String message) {
        super(message);
    }
}
