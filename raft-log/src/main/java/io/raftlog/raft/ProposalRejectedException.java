package io.raftlog.raft;

/** Thrown when a proposal is rejected before it enters the Raft log, which guarantees that it never takes effect. */
public final class ProposalRejectedException extends Exception {
    private static final long serialVersionUID = 1L;

    public ProposalRejectedException(String message) {
        super(message);
    }

    public ProposalRejectedException(String message, Throwable cause) {
        super(message, cause);
    }
}
