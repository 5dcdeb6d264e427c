/**
 * Polls the nodes for the console, each by itself, and derives rates from their answers.
 */
@NullMarked
package io.raftlog.tools.console.watch;

import org.jspecify.annotations.NullMarked;
