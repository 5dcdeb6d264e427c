/**
 * Decides which replicas move where, and when their copies start. Plans are pure functions of an image and of what the
 * nodes report. They may take seconds, so they never run on the apply thread: their results are proposed in pieces, and
 * checked when they are applied.
 */
@NullMarked
package io.raftlog.metadata.plan;

import org.jspecify.annotations.NullMarked;
