/** The commands {@code verify} and {@code demo}. */
@NullMarked
package io.raftlog.verify.cli;

import org.jspecify.annotations.NullMarked;
