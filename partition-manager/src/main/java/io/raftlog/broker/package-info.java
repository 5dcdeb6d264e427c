/** Assembles a node from its configuration, data directory and layers, using plain constructor injection. */
@NullMarked
package io.raftlog.broker;

import org.jspecify.annotations.NullMarked;
