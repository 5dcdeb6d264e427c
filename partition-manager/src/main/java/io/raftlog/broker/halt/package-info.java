/** Halts a node after a fatal error, records the reason, and detects crash loops at the next start. */
@NullMarked
package io.raftlog.broker.halt;

import org.jspecify.annotations.NullMarked;
