/** Backup of a cluster to files, and restore from them. */
@NullMarked
package io.raftlog.tools.backup;

import org.jspecify.annotations.NullMarked;
