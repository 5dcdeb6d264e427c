/** {@code raftlog debug}: diagnostics for a bug report. */
@NullMarked
package io.raftlog.tools.cli.debug;

import org.jspecify.annotations.NullMarked;
