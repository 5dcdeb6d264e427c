/** Clocks of nodes that can be set independently of the machine's. */
@NullMarked
package io.raftlog.fault.clock;

import org.jspecify.annotations.NullMarked;
