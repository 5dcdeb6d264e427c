/** The limits on the memory and the connections that callers can occupy. See docs/design/budgets.md. */
@NullMarked
package io.raftlog.budget;

import org.jspecify.annotations.NullMarked;
