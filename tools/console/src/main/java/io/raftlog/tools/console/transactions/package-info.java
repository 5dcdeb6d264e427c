/**
 * The console's page for transactions.
 */
@NullMarked
package io.raftlog.tools.console.transactions;

import org.jspecify.annotations.NullMarked;
