/**
 * The console's first page.
 */
@NullMarked
package io.raftlog.tools.console.overview;

import org.jspecify.annotations.NullMarked;
