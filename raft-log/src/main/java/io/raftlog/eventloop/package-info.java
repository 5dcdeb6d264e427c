/** The event loops of a node, and the {@link io.raftlog.eventloop.Strand}s that take turns on them. */
@NullMarked
package io.raftlog.eventloop;

import org.jspecify.annotations.NullMarked;
