/** The gRPC front: converts between messages and request handlers. It makes no decisions. */
@NullMarked
package io.raftlog.broker.listener.grpc;

import org.jspecify.annotations.NullMarked;
