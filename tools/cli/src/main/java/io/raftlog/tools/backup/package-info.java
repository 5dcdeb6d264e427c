/** Backs up a cluster to a folder or a bucket, and restores it from there. */
@NullMarked
package io.raftlog.tools.backup;

import org.jspecify.annotations.NullMarked;
