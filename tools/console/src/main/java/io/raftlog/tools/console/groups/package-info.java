/**
 * The console's pages for consumer groups.
 */
@NullMarked
package io.raftlog.tools.console.groups;

import org.jspecify.annotations.NullMarked;
