/** The requests of a queue's worker. Its classes are confined to the worker's event loop, and never block. */
@NullMarked
package io.raftlog.client.internal.queue;

import org.jspecify.annotations.NullMarked;
