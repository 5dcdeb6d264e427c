/**
 * The console's pages for topics.
 */
@NullMarked
package io.raftlog.tools.console.topics;

import org.jspecify.annotations.NullMarked;
