/** The data directory, its free space, the open replicas in it, and their retention, compaction and scrubbing. */
@NullMarked
package io.raftlog.broker.storage;

import org.jspecify.annotations.NullMarked;
