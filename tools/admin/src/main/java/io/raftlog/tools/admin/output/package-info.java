/** The output of commands: data on standard output, everything else on standard error, and exit codes. */
@NullMarked
package io.raftlog.tools.admin.output;

import org.jspecify.annotations.NullMarked;
