/** The file system abstraction used by the log, and utilities for small files that are replaced atomically. */
@NullMarked
package io.raftlog.log.disk;

import org.jspecify.annotations.NullMarked;
