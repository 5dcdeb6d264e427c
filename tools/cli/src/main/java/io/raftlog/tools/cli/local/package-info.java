/** The commands that run nodes on this machine. */
@NullMarked
package io.raftlog.tools.cli.local;

import org.jspecify.annotations.NullMarked;
