/** Periodic tasks, shared threads, and closing them in order. */
@NullMarked
package io.raftlog.broker.runtime;

import org.jspecify.annotations.NullMarked;
