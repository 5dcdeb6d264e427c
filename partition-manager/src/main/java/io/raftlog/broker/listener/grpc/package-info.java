/** The listener for raftlog's own clients. It translates between gRPC and the API, and decides nothing. */
@NullMarked
package io.raftlog.broker.listener.grpc;

import org.jspecify.annotations.NullMarked;
