/** The commands about topics. */
@NullMarked
package io.raftlog.tools.cli.topic;

import org.jspecify.annotations.NullMarked;
