/** The listener for SDK clients. It only translates between gRPC and the protocol-neutral API. */
@NullMarked
package io.raftlog.broker.listener.grpc;

import org.jspecify.annotations.NullMarked;
