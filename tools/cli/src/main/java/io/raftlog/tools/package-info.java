/** The version of this build. */
@NullMarked
package io.raftlog.tools;

import org.jspecify.annotations.NullMarked;
