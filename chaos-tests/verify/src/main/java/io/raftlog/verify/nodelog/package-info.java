/** Reads the logs of nodes, and finds errors that the injected faults do not explain. */
@NullMarked
package io.raftlog.verify.nodelog;

import org.jspecify.annotations.NullMarked;
