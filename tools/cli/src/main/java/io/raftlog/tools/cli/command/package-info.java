/** What all commands share: global options, standard streams, connection, confirmation. */
@NullMarked
package io.raftlog.tools.cli.command;

import org.jspecify.annotations.NullMarked;
