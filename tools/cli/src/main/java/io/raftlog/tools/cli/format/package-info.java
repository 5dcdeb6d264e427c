/** The small languages of the command line: record formats, positions, durations and sizes. No I/O. */
@NullMarked
package io.raftlog.tools.cli.format;

import org.jspecify.annotations.NullMarked;
