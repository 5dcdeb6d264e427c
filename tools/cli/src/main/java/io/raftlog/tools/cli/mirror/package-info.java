/** {@code raftlog mirror}. */
@NullMarked
package io.raftlog.tools.cli.mirror;

import org.jspecify.annotations.NullMarked;
