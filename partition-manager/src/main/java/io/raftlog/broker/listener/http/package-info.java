/** The port for health checks and metrics. */
@NullMarked
package io.raftlog.broker.listener.http;

import org.jspecify.annotations.NullMarked;
