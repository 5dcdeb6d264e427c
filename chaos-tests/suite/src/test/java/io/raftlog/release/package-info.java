/** Checks what a release promises: that it opens the data of earlier ones, and that it runs for long without growing. */
@NullMarked
package io.raftlog.release;

import org.jspecify.annotations.NullMarked;
