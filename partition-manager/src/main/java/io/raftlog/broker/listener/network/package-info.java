/** Limits on network connections, shared by the listeners. */
@NullMarked
package io.raftlog.broker.listener.network;

import org.jspecify.annotations.NullMarked;
