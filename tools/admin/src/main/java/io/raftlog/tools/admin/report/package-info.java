/** The results of {@code raftlog verify} and {@code raftlog demo}. Those commands produce them, and the console shows them. */
@NullMarked
package io.raftlog.tools.admin.report;

import org.jspecify.annotations.NullMarked;
