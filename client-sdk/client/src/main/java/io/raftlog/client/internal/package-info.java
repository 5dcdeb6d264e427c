/** Implements the public interfaces of the client: builders, consumers, handlers. Not for applications. */
@NullMarked
package io.raftlog.client.internal;

import org.jspecify.annotations.NullMarked;
