/** {@code raftlog transaction}. */
@NullMarked
package io.raftlog.tools.cli.transaction;

import org.jspecify.annotations.NullMarked;
