/** Ranges of records to read, and records as lines of text. */
@NullMarked
package io.raftlog.tools.admin.records;

import org.jspecify.annotations.NullMarked;
