/** Parsers for the record formats and log positions of the command line. They do no I/O. */
@NullMarked
package io.raftlog.tools.admin.format;

import org.jspecify.annotations.NullMarked;
