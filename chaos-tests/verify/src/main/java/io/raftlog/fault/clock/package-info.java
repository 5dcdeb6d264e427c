/** Adjustable wall clocks for individual nodes. */
@NullMarked
package io.raftlog.fault.clock;

import org.jspecify.annotations.NullMarked;
