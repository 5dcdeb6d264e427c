/** The commands that break a cluster and check what clients saw. */
@NullMarked
package io.raftlog.verify.cli;

import org.jspecify.annotations.NullMarked;
