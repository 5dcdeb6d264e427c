/** Helpers that run external commands for the faults. */
@NullMarked
package io.raftlog.fault.system;

import org.jspecify.annotations.NullMarked;
