/** Classes that several tools share. */
@NullMarked
package io.raftlog.tools;

import org.jspecify.annotations.NullMarked;
