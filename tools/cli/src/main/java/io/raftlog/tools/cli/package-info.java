/** The {@code raftlog} command: one class per noun, with its verbs as nested classes or beside it. */
@NullMarked
package io.raftlog.tools.cli;

import org.jspecify.annotations.NullMarked;
