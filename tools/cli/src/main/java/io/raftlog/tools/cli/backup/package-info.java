/** {@code raftlog backup} and {@code raftlog restore}. */
@NullMarked
package io.raftlog.tools.cli.backup;

import org.jspecify.annotations.NullMarked;
