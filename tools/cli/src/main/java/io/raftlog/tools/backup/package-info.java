/** Backs up a cluster to files and restores it from them. */
@NullMarked
package io.raftlog.tools.backup;

import org.jspecify.annotations.NullMarked;
