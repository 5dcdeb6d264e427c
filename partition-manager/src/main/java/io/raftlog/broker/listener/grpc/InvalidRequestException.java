package io.raftlog.broker.listener.grpc;

/** A request is well-formed but breaks a rule of the protocol. */
final class InvalidRequestException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    InvalidRequestException(String message) {
        super(message);
    }
}
