/** Limits on network connections, shared by the protocol fronts. */
@NullMarked
package io.raftlog.broker.listener.network;

import org.jspecify.annotations.NullMarked;
