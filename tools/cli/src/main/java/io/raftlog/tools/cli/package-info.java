/** The {@code raftlog} command: one class per subcommand, with the same name. */
@NullMarked
package io.raftlog.tools.cli;

import org.jspecify.annotations.NullMarked;
