/** The commands about consumer groups. */
@NullMarked
package io.raftlog.tools.cli.group;

import org.jspecify.annotations.NullMarked;
