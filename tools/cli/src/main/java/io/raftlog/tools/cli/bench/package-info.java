/** The commands that measure a cluster. */
@NullMarked
package io.raftlog.tools.cli.bench;

import org.jspecify.annotations.NullMarked;
