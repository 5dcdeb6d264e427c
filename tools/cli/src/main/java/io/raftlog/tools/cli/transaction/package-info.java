/** The {@code raftlog transaction} commands. */
@NullMarked
package io.raftlog.tools.cli.transaction;

import org.jspecify.annotations.NullMarked;
