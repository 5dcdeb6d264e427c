/**
 * The {@code raftlog} command. Each command group, such as {@code topic}, is a class whose subcommands are nested
 * classes or classes in the same package.
 */
@NullMarked
package io.raftlog.tools.cli;

import org.jspecify.annotations.NullMarked;
