/** Backups of a cluster as files, and their restoration. */
@NullMarked
package io.raftlog.tools.backup;

import org.jspecify.annotations.NullMarked;
