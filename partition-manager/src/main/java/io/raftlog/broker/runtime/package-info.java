/** Infrastructure that the parts of a node share: threads, periodic tasks, request errors and resource cleanup. */
@NullMarked
package io.raftlog.broker.runtime;

import org.jspecify.annotations.NullMarked;
