/**
 * Polls the nodes for the console, each separately, and derives rates from their responses.
 */
@NullMarked
package io.raftlog.tools.console.watch;

import org.jspecify.annotations.NullMarked;
