/** Reads records from files and pipes, line by line, as raw bytes. */
@NullMarked
package io.raftlog.tools.input;

import org.jspecify.annotations.NullMarked;
