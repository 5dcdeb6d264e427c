/** The commands that write and read records. */
@NullMarked
package io.raftlog.tools.cli.records;

import org.jspecify.annotations.NullMarked;
