/** The infrastructure that all commands share: global options, standard streams, connections and prompts. */
@NullMarked
package io.raftlog.tools.cli.command;

import org.jspecify.annotations.NullMarked;
