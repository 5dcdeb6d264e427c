/** Programs of the operating system that the faults use. */
@NullMarked
package io.raftlog.fault.system;

import org.jspecify.annotations.NullMarked;
